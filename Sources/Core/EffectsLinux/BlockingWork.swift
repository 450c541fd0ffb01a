import Dispatch
import Effects
import Glibc

/// Runs operations that may block on a disk for seconds outside the small thread pool of Swift's concurrency.
public enum BlockingWork {
    private static let queue = DispatchQueue(label: "corbel.blocking-work", attributes: .concurrent)
    /// The nice value of background work. The kernel derives a thread's I/O priority from it; see ioprio_set(2).
    private static let backgroundNice: Int32 = 10

    /// Runs `body` to its end, even if the task is cancelled meanwhile.
    public static func run<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
        let isBackground = BackgroundPriority.isActive
        return try await withCheckedThrowingContinuation { continuation in
            queue.async { continuation.resume(with: isBackground ? inBackground(body) : Result(catching: body)) }
        }
    }

    /// Runs `body` at a low priority, and then rests; see ``BackgroundPacer``.
    ///
    /// Each call has a thread of its own. A thread of the pool could not regain its priority without a privilege, and
    /// would pass the low one on to the threads that it starts.
    private static func inBackground<Value>(_ body: @escaping () throws -> Value) -> Result<Value, any Error> {
        var result: Result<Value, any Error>?
        let job = Job { result = Result(catching: body) }
        BackgroundPacer.rest(after: ContinuousClock().measure { job.runInThread() })
        // The process may be at its limit of threads.
        return result ?? Result(catching: body)
    }

    private final class Job {
        let body: () -> Void

        init(_ body: @escaping () -> Void) { self.body = body }

        /// Returns when `body` has ended, or at once if no thread can be created.
        func runInThread() {
            var thread = pthread_t()
            let start: @convention(c) (UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? = { pointer in
                // On Linux, this affects only the calling thread.
                _ = nice(BlockingWork.backgroundNice)
                if let pointer { Unmanaged<Job>.fromOpaque(pointer).takeUnretainedValue().body() }
                return nil
            }
            withExtendedLifetime(self) {
                let job = Unmanaged.passUnretained(self).toOpaque()
                if pthread_create(&thread, nil, start, job) == 0 { _ = pthread_join(thread, nil) }
            }
        }
    }
}

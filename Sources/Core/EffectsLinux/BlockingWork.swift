import Dispatch

/// Runs operations that may block on a disk for seconds outside the small thread pool of Swift's concurrency.
enum BlockingWork {
    private static let queue = DispatchQueue(label: "corbel.blocking-work", attributes: .concurrent)

    /// Runs `body` to its end, even if the task is cancelled meanwhile.
    static func run<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            queue.async { continuation.resume(with: Result(catching: body)) }
        }
    }
}

import APICore
import Glibc
import Synchronization

/// Decides how long a background transfer rests after each operation on the disk.
///
/// A nice value counts only within a control group, most I/O schedulers ignore priorities, and TLS and hashing share
/// their threads with the leader's work. A transfer that rests yields in all of these, since its sender waits too.
enum BackgroundPacer {
    private static let longestRest = Duration.seconds(1)
    /// What a chunk costs at most. After a longer pause, the process has spent its time on something else.
    private static let longestComputation = Duration.milliseconds(50)
    private static let lastProcessorTime = Mutex(Duration.zero)

    /// Returns the rest that leaves others half of the disk's time, and half of the transfer's processor if they wait.
    ///
    /// - Parameters:
    ///   - operation: How long the operation on the disk took.
    ///   - computation: The processor time that the process has used since the previous operation.
    ///   - waiting: The number of threads on the machine that wait for a processor.
    static func rest(after operation: Duration, computation: Duration, waiting: Int) -> Duration {
        min(longestRest, operation + (waiting > 0 ? min(computation, longestComputation) : .zero))
    }

    /// Blocks the calling thread for the rest that is due.
    static func rest(after operation: Duration) {
        let computation = lastProcessorTime.withLock { last in
            let now = Duration.microseconds(clock())
            defer { last = now }
            return now - last
        }
        let rest = rest(after: operation, computation: computation, waiting: waitingThreads)
        usleep(useconds_t(max(0, rest / Duration.microseconds(1))))
    }

    /// The fourth field of proc_loadavg(5) starts with the number of runnable threads.
    private static var waitingThreads: Int {
        let file = open("/proc/loadavg", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return 0 }
        defer { close(file) }
        var line = [UInt8](repeating: 0, count: 64)
        _ = read(file, &line, 64)
        let runnable = line.prefix { $0 != UInt8(ascii: "/") }.split(separator: UInt8(ascii: " ")).last ?? []
        return (Int(String(repairing: runnable)) ?? 0) - sysconf(Int32(_SC_NPROCESSORS_ONLN))
    }
}

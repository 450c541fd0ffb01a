import Glibc
import Synchronization

/// The standard error stream of this process.
public enum StandardError {
    private static let lock = Mutex(())

    /// Writes text without interleaving it with that of other threads. Text that the stream rejects is dropped,
    /// because there is nowhere else to report the error.
    public static func write(_ text: String) {
        lock.withLock { _ in
            var remaining = Array(text.utf8)[...]
            while !remaining.isEmpty {
                let count = remaining.withUnsafeBytes { Glibc.write(STDERR_FILENO, $0.baseAddress, $0.count) }
                guard count > 0 || count < 0 && errno == EINTR else { return }
                remaining = remaining.dropFirst(max(count, 0))
            }
        }
    }
}

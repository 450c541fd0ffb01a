import Digests
import Effects
import Synchronization

/// What a process knows about unfinished uploads: which are being written, and the hash of their first bytes.
final class Uploads: Sendable {
    /// The hash of the first `count` bytes of an upload.
    struct Progress: Sendable {
        var hash = SHA256Digest()
        var count: Int64 = 0

        mutating func add(_ chunk: [UInt8]) {
            hash.update(chunk)
            count += Int64(chunk.count)
        }
    }

    /// A hash that was forgotten is computed again from the storage.
    private static let progressLimit = 10_000

    private let locks = Mutex<[String: (semaphore: AsyncSemaphore, users: Int)]>([:])
    private let progress = Mutex<[String: Progress]>([:])

    /// The number of uploads that are being written.
    var activeCount: Int { locks.withLock { $0.count } }

    subscript(key: String) -> Progress? {
        get { progress.withLock { $0[key] } }
        set {
            progress.withLock { progress in
                if progress.count >= Self.progressLimit { progress = [:] }
                progress[key] = newValue
            }
        }
    }

    /// Runs `body` once no other task writes to the upload.
    func exclusively<Value>(_ key: String, _ body: () async throws -> Value) async throws -> Value {
        let semaphore = locks.withLock { locks in
            let lock = locks[key] ?? (semaphore: AsyncSemaphore(width: 1), users: 0)
            locks[key] = (lock.semaphore, lock.users + 1)
            return lock.semaphore
        }
        await semaphore.enter()
        defer {
            semaphore.leave()
            locks.withLock { locks in
                locks[key]?.users -= 1
                if locks[key]?.users == 0 { locks[key] = nil }
            }
        }
        try Task.checkCancellation()
        return try await body()
    }
}

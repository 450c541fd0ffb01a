import Effects
import Synchronization

/// Keeps the results of expensive work in memory, and lets concurrent callers with equal keys share one computation.
///
/// Errors are not kept. Above the limit, the least recently used values are dropped.
public final class SharedCache<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private struct State {
        var entries: [Key: (value: Value, bytes: Int, lastUse: Int)] = [:]
        var computing: [Key: Signal] = [:]
        var bytes = 0
        var uses = 0

        mutating func use(_ key: Key) -> Value? {
            uses += 1
            let use = uses
            entries[key]?.lastUse = use
            return entries[key]?.value
        }

        mutating func remove(_ key: Key) {
            let removed = entries.removeValue(forKey: key)
            bytes -= removed?.bytes ?? 0
        }
    }

    /// What every entry counts in addition to its value, which also limits their number.
    private static var overhead: Int { 4096 }

    private let limit: Int
    private let state = Mutex(State())

    /// - Parameter limit: The total size of the values, in bytes.
    public init(limit: Int) { self.limit = limit }

    public subscript(key: Key) -> Value? { state.withLock { $0.use(key) } }

    public func insert(_ value: Value, bytes: Int, for key: Key) {
        state.withLock { state in
            state.remove(key)
            state.bytes += bytes + Self.overhead
            while state.bytes > limit, let oldest = state.entries.min(by: { $0.value.lastUse < $1.value.lastUse }) {
                state.remove(oldest.key)
            }
            state.uses += 1
            let use = state.uses
            state.entries[key] = (value, bytes + Self.overhead, use)
        }
    }

    public func remove(_ key: Key) { state.withLock { $0.remove(key) } }

    /// Returns the value for `key`, and computes it if no other task has done so or is doing so.
    public func value(for key: Key, compute: () async throws -> (value: Value, bytes: Int)) async throws -> Value {
        let own = Signal()
        while true {
            try Task.checkCancellation()
            let (value, computation) = state.withLock { state -> (Value?, Signal?) in
                if let value = state.use(key) { return (value, nil) }
                if state.computing[key] == nil { state.computing[key] = own }
                return (nil, state.computing[key])
            }
            if let value { return value }
            if computation === own { break }
            await computation?.wait()
        }
        defer {
            state.withLock { $0.computing[key] = nil }
            own.send()
        }
        let (value, bytes) = try await compute()
        insert(value, bytes: bytes, for: key)
        return value
    }
}

import Synchronization

/// A cache for results that many callers need at about the same time, such as the watchers of one change, so that
/// each is computed once.
///
/// It keeps the newest results up to a total weight, and then drops the older half at once.
final class RecentResults<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private struct State {
        var young: [Key: (value: Value, weight: Int)] = [:]
        var old: [Key: (value: Value, weight: Int)] = [:]
        var weight = 0
    }

    private let limit: Int
    private let state = Mutex(State())

    /// - Parameter limit: The maximum total weight of the results, in a unit that the callers choose.
    init(limit: Int) { self.limit = limit }

    subscript(key: Key) -> Value? { state.withLock { ($0.young[key] ?? $0.old[key])?.value } }

    func insert(_ value: Value, for key: Key, weight: Int) {
        state.withLock { state in
            let replaced = state.young.removeValue(forKey: key)
            state.weight -= replaced?.weight ?? 0
            if state.weight + weight > limit / 2 {
                state.old = state.young
                state.young = [:]
                state.weight = 0
            }
            state.young[key] = (value, weight)
            state.weight += weight
        }
    }

    /// Returns the result for a key. Two concurrent callers may both compute it.
    func value(for key: Key, weight: Int, _ compute: () throws -> Value) rethrows -> Value {
        if let cached = self[key] { return cached }
        let value = try compute()
        insert(value, for: key, weight: weight)
        return value
    }
}

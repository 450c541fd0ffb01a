import CorbelAPI
import ResourceStore
import Testing

@testable import StoreConformance

@Suite("HistoryChecker compared with an exhaustive search")
struct HistorySearchTests {
    @Test("Both agree on small histories, possible and impossible ones")
    func agreesWithExhaustiveSearch() {
        var possible = 0
        let count = 3000
        for seed in 0..<count {
            let history = RandomHistory(seed: UInt64(seed)).operations
            let isPossible = OrderSearch(history).succeeds
            possible += isPossible ? 1 : 0
            let finding = finding(in: history)
            let text = history.map(\.description).joined(separator: "\n")
            #expect((finding == nil) == isPossible, "seed \(seed): \(finding ?? "no finding")\n\(text)")
        }
        #expect((count / 2...count * 9 / 10).contains(possible), "\(possible) of \(count) are possible")
    }

    private func finding(in history: [History.Operation]) -> String? {
        do {
            try HistoryChecker(History(history)).check()
            return nil
        } catch {
            return "\(error)"
        }
    }
}

/// Tries every order that real time allows. This is slow, but simple enough to be correct.
private struct OrderSearch {
    /// The entry of the key, and the revision of the last write.
    private struct State {
        var entry: StoreEntry?
        var revision = StoreRevision.initial
    }

    private let history: [History.Operation]

    init(_ history: [History.Operation]) { self.history = history }

    var succeeds: Bool { canFollow(State(), history) }

    private func canFollow(_ state: State, _ remaining: [History.Operation]) -> Bool {
        // Writes without a response may never be applied.
        if remaining.allSatisfy(\.isLost) { return true }
        for (index, next) in remaining.enumerated() where !remaining.contains(where: { $0.ended < next.started }) {
            var others = remaining
            others.remove(at: index)
            if states(after: next, in: state).contains(where: { canFollow($0, others) }) { return true }
        }
        return false
    }

    /// Returns the states that an operation can lead to. There are none if its outcome is impossible, or if a
    /// write without a response had no effect.
    private func states(after next: History.Operation, in state: State) -> [State] {
        let isMet = state.entry?.revision == next.replaced
        switch next.action {
        case .get(let entry): return entry == state.entry ? [state] : []
        case .put(_, _, .mismatch(let current)?), .delete(_, .mismatch(let current)?):
            return !isMet && current == state.entry ? [state] : []
        case .put(let value, _, .committed(let revision)?):
            return isMet && revision > state.revision
                ? [State(entry: StoreEntry(next.key, value, revision), revision: revision)] : []
        case .delete(_, .committed(let revision)?):
            return isMet && revision > state.revision ? [State(revision: revision)] : []
        case .put(let value, _, nil):
            // A value that no read has seen might as well never have been stored.
            let seen = history.compactMap { $0.observedState?.entry }.filter { $0.value == value }
            return isMet
                ? seen.filter { $0.revision > state.revision }.map { State(entry: $0, revision: $0.revision) } : []
        case .delete(_, nil): return isMet ? [State(revision: state.revision)] : []
        }
    }
}

/// A few operations on one key with the responses of a store, in most cases falsified afterwards.
private struct RandomHistory {
    private(set) var operations: [History.Operation] = []
    private var rng: SeededGenerator
    private var entries: [StoreEntry] = []
    private var current: StoreEntry?
    private var revision = StoreRevision.initial

    init(seed: UInt64) {
        rng = SeededGenerator(seed: seed)
        let count = Int.random(in: 2...6, using: &rng)
        let steps = Array(1...2 * count).shuffled(using: &rng)
        let spans = (0..<count).map { min(steps[2 * $0], steps[2 * $0 + 1])...max(steps[2 * $0], steps[2 * $0 + 1]) }
        // The store applies each operation at some moment between its call and its response.
        let moments = spans.map { Double.random(in: Double($0.lowerBound)...Double($0.upperBound), using: &rng) }
        for index in spans.indices.sorted(by: { moments[$0] < moments[$1] }) {
            operations.append(History.Operation("a", act(index), spans[index]))
        }
        for _ in 0..<Int.random(in: 0...4, using: &rng) { falsify() }
    }

    private mutating func act(_ index: Int) -> History.Action {
        let known = Int.random(in: 0..<4, using: &rng) == 0 ? entries.randomElement(using: &rng) : current
        let isLost = Int.random(in: 0..<5, using: &rng) == 0
        let isApplied = !isLost || Bool.random(using: &rng)
        switch Int.random(in: 0..<5, using: &rng) {
        case 0..<2: return .get(current)
        case 2:
            guard let known else { return .get(current) }
            let outcome = isApplied ? write(nil, onto: known) : nil
            return .delete(known.revision, isLost ? nil : outcome)
        default:
            let value = Array("\(index)".utf8)
            let outcome = isApplied ? write(value, onto: known) : nil
            return .put(value, known.map { .revision($0.revision) } ?? .absent, isLost ? nil : outcome)
        }
    }

    private mutating func write(_ value: [UInt8]?, onto known: StoreEntry?) -> StoreOutcome {
        guard current == known else { return .mismatch(current: current) }
        revision = revision.next
        current = value.map { StoreEntry("a", $0, revision) }
        if let current { entries.append(current) }
        return .committed(revision)
    }

    /// Swaps the times of two operations, or changes the result of a read.
    private mutating func falsify() {
        let one = Int.random(in: operations.indices, using: &rng)
        let other = Int.random(in: operations.indices, using: &rng)
        if case .get = operations[one].action {
            operations[one].action = .get(Bool.random(using: &rng) ? nil : entries.randomElement(using: &rng))
        } else {
            let span = operations[one].span
            operations[one].span = operations[other].span
            operations[other].span = span
        }
    }
}

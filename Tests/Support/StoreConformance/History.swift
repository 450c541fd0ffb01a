public import ResourceStore

/// The requests of concurrent clients to one store, its responses, and their order in time.
///
/// ``HistoryChecker`` decides whether a correct store could have responded this way.
public struct History: Sendable {
    /// The operations, in any order. No two puts to one key store the same value, so a value identifies its write.
    public var operations: [Operation]
    public var watches: [Watch]

    public init(_ operations: [Operation], watches: [Watch] = []) {
        self.operations = operations
        self.watches = watches
    }

    /// A single call of one client.
    public struct Operation: Sendable {
        public var key: StoreKey
        public var action: Action
        /// The time from the call to its response, in steps of a clock that all clients share. Every call and every
        /// response has a step of its own.
        public var span: ClosedRange<Int>

        public init(_ key: StoreKey, _ action: Action, _ span: ClosedRange<Int>) {
            self.key = key
            self.action = action
            self.span = span
        }
    }

    /// A request and its response. A write without an outcome threw an error, or its response was lost: it may have
    /// been applied, may still be, or may never be.
    public enum Action: Sendable {
        case get(StoreEntry?)
        case put([UInt8], StoreExpectation, StoreOutcome?)
        case delete(StoreRevision, StoreOutcome?)
    }

    /// The events that one reader saw, over its first watch and all watches that resumed it.
    public struct Watch: Sendable {
        public var prefix: StoreKey
        /// The revision after which the first watch started.
        public var after: StoreRevision
        public var events: [StoreEvent]
        /// The revision up to which the store has confirmed that there are no more events.
        public var through: StoreRevision

        public init(
            _ prefix: StoreKey, after: StoreRevision, _ events: [StoreEvent] = [], through: StoreRevision
        ) {
            self.prefix = prefix
            self.after = after
            self.events = events
            self.through = through
        }
    }
}

extension History.Operation {
    var started: Int { span.lowerBound }

    /// The latest time at which the operation can have taken effect, which is unlimited for a write without an
    /// outcome.
    var ended: Int { isLost ? .max : span.upperBound }

    /// Whether the operation is a write with an unknown outcome.
    var isLost: Bool {
        switch action {
        case .put(_, _, nil), .delete(_, nil): true
        case .get, .put, .delete: false
        }
    }

    /// The revision that a write replaces; `nil` if it expects no object, or is not a write.
    var replaced: StoreRevision? {
        switch action {
        case .put(_, .revision(let revision), _), .delete(let revision, _): revision
        case .put, .get: nil
        }
    }

    /// The state of the key that the client was shown, which includes the one returned with a rejected write.
    var observedState: ObservedState? {
        switch action {
        case .get(let entry): ObservedState(entry: entry)
        case .put(_, _, .mismatch(let current)?), .delete(_, .mismatch(let current)?): ObservedState(entry: current)
        case .put, .delete: nil
        }
    }

    /// The observed state of a key: an object, or its absence.
    struct ObservedState {
        var entry: StoreEntry?
    }

    /// Whether a write was rejected although its expectation was met.
    var isSpuriousMismatch: Bool {
        switch action {
        case .put(_, .absent, .mismatch(nil)?): true
        case .put(_, .revision(let revision), .mismatch(let current?)?),
            .delete(let revision, .mismatch(let current?)?):
            current.revision == revision
        case .get, .put, .delete: false
        }
    }
}

extension History.Operation: CustomStringConvertible {
    public var description: String {
        switch action {
        case .get(let entry): "the get of \(key) at \(span) that saw \(entry?.revision.description ?? "nothing")"
        case .put(let value, let expectation, let outcome):
            "the put of \(String(decoding: value, as: UTF8.self)) to \(key) at \(span), expecting \(expectation), "
                + "with the outcome \(Self.text(outcome))"
        case .delete(let revision, let outcome):
            "the delete of \(key) at \(span), expecting \(revision), with the outcome \(Self.text(outcome))"
        }
    }

    private static func text(_ outcome: StoreOutcome?) -> String {
        switch outcome {
        case .committed(let revision)?: "committed as \(revision)"
        case .mismatch(let current)?: "mismatch with \(current?.revision.description ?? "nothing")"
        case nil: "unknown"
        }
    }
}

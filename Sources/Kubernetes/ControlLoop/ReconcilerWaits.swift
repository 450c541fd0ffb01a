public import CorbelAPI

/// The waits of each reconciler, by object.
public struct ReconcilerWaits: Sendable {
    private(set) var waits: [String: [ObjectKey: [Wait]]] = [:]
    /// The writes that the server refused, out of those that each reconciler last requested.
    private var refusals: [String: [ObjectKey: [RefusedWrite]]] = [:]

    /// Returns the waits of a reconciler, sorted by object.
    public func of(_ reconciler: String) -> [(key: ObjectKey, waits: [Wait])] {
        var all = waits[reconciler] ?? [:]
        for (key, refused) in refusals[reconciler] ?? [:] { all[key, default: []] += refused.map(\.wait) }
        return all.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    func of(_ reconciler: String, at key: ObjectKey) -> [Wait] {
        (waits[reconciler]?[key] ?? []) + refusals(to: reconciler, at: key).map(\.wait)
    }

    /// Returns the writes of a reconciler at one of its objects that the server refused and would refuse again.
    public func refusals(to reconciler: String, at key: ObjectKey) -> [RefusedWrite] {
        refusals[reconciler]?[key] ?? []
    }

    /// Returns the refusal of a write to an object, whichever reconciler requested it.
    public func refusal(of target: ObjectKey) -> RefusedWrite? {
        refusals.values.flatMap(\.values).joined().filter { $0.target == target }.min {
            $0.wait.message < $1.wait.message
        }
    }

    /// Whether any reconciler waits for this reason.
    public func contains(_ reason: WaitReason) -> Bool {
        waits.values.contains { $0.values.joined().contains { $0.reason == reason } }
    }

    public var hasRefusals: Bool { refusals.contains { !$0.value.isEmpty } }

    mutating func record(_ new: [Wait], of reconciler: String, at key: ObjectKey) -> Bool {
        guard waits[reconciler]?[key] ?? [] != new else { return false }
        waits[reconciler, default: [:]][key] = new.isEmpty ? nil : new
        return true
    }

    mutating func record(_ new: [RefusedWrite], to reconciler: String, at key: ObjectKey) -> Bool {
        guard refusals(to: reconciler, at: key) != new else { return false }
        refusals[reconciler, default: [:]][key] = new.isEmpty ? nil : new
        return true
    }
}

/// A write that the server refuses permanently.
public struct RefusedWrite: Sendable, Hashable {
    /// The object to write.
    public var target: ObjectKey
    /// The wait for the server to accept the write, with the server's message.
    public var wait: Wait
    /// Whether the only error is that the write changes immutable fields of the existing object.
    public var violatesImmutability: Bool

    public init(of target: ObjectKey, _ wait: Wait, violatesImmutability: Bool = false) {
        self.target = target
        self.wait = wait
        self.violatesImmutability = violatesImmutability
    }

    /// Returns `nil` if the error is transient.
    init?(of mutation: Mutation, because error: StatusError) {
        guard let target = mutation.target, let wait = Wait(refusalOf: mutation, because: error) else { return nil }
        let violatesImmutability =
            error.reason == .invalid && !error.causes.isEmpty
            && error.causes.allSatisfy { $0.message.hasSuffix("field is immutable") }
        self.init(of: target, wait, violatesImmutability: violatesImmutability)
    }
}

extension StatusError {
    /// Whether the server refuses the same write every time, until the object, the program or its
    /// permissions are corrected.
    public var isPermanent: Bool {
        [.invalid, .badRequest, .forbidden, .requestEntityTooLarge].contains(reason)
    }
}

extension Wait {
    /// Creates the wait for the server to accept a write that it refuses permanently. Returns `nil` if the error is
    /// transient.
    public init?(refusalOf mutation: Mutation, because error: StatusError) {
        guard let target = mutation.target else { return nil }
        let isRefusedAsWell =
            switch mutation {
            case .create: error.reason == .notFound
            // The server reports a field missing from the schema and an unreachable webhook as internal errors.
            case .applyManifest: error.reason == .notFound || error.reason == .internalError
            case .evict: error.reason == .internalError
            default: false
            }
        guard error.isPermanent || isRefusedAsWell else { return nil }
        self.init(
            .writeRefused,
            "the API server rejects \(target): \(mutation.redactedMessage(of: error))",
            on: target,
            unblockedBy: "the problem in the message is corrected; the write is retried automatically")
    }
}

/// A point in the replacement of a cluster's CAs, its service account key and the key that encrypts its Secrets.
///
/// Every host has to trust a key before any host uses it, so a rotation takes three updates. A host at one step works
/// with hosts at the step before and the step after it.
public struct CARotation: NestedObject, Comparable {
    public final class Fields: Sendable {
        public let generation = Field<Int>(
            "generation", "The number of the rotation. Raise it to start the next one.", .range(0...1_000_000))
        public let step = Field<Step>("step", "The step at which the rotation stops.", ifAbsent: .complete)
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// Creates the canonical form, so that equal points give equal revisions.
    public init(generation: Int, step: Step) {
        json = [:]
        guard generation > 0 else { return }
        self.generation = generation
        self.step = step
    }

    /// The steps of a rotation, in order.
    public enum Step: String, CaseIterable, FieldValue {
        /// Hosts accept the old and the new keys, and use the old ones.
        case trust = "Trust"
        /// Hosts accept both, and use the new ones. All pods restart, since a pod reads the CA bundle only once.
        case use = "Use"
        /// Hosts accept only the new keys.
        case complete = "Complete"
    }

    /// Returns the point that the next update of a cluster reaches, on its way from this one to `goal`.
    ///
    /// A rotation that has started is completed before the next one starts, and no completed step is taken back.
    public func advanced(toward goal: CARotation) -> CARotation {
        guard self < goal else { return CARotation(generation: self.generation, step: self.step) }
        switch self.step {
        case .trust: return CARotation(generation: self.generation, step: .use)
        case .use: return CARotation(generation: self.generation, step: .complete)
        case .complete: return CARotation(generation: goal.generation, step: .trust)
        }
    }

    /// The point in words, such as `rotation 2, step Trust`.
    public var text: String {
        self.generation == 0 ? "the first keys" : "rotation \(self.generation), step \(self.step.rawValue)"
    }

    private var position: Int { self.generation * 3 + (Step.allCases.firstIndex(of: self.step) ?? 0) }

    public static func < (left: CARotation, right: CARotation) -> Bool { left.position < right.position }
}

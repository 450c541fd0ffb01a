public import Revisions

/// The simulated cluster of a rehearsal did not come up.
public struct RehearsalError: Error, Sendable, Hashable, CustomStringConvertible {
    public var cluster: String
    /// The simulated cluster's phase, and what it waited for.
    public var reasons: [String]

    /// Replaces the placeholder names of a `ChangeShape` with the real ones.
    public func resolving(_ names: NameAliases) -> RehearsalError {
        RehearsalError(cluster: names.resolving(cluster), reasons: reasons.map(names.resolving))
    }

    public var description: String {
        "cluster \(cluster) does not come up in the simulation: \(reasons.joined(separator: "; "))"
    }
}

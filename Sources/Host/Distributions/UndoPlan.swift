public import HostStateMachine

/// The rollback of an upgrade.
public struct UndoPlan: Sendable, Hashable {
    public var steps: [HostStep]
    /// What remains of the upgrade, as human-readable sentences.
    public var cannotBeUndone: [String]
    /// A shell script to run after the steps. It prints a line for each further change that it finds on the host.
    public var inspection: String?
}

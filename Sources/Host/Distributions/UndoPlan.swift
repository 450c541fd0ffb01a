public import HostStateMachine

/// The rollback of an upgrade.
public struct UndoPlan: Sendable, Hashable {
    public var steps: [HostStep]
    /// What remains of the upgrade, as human-readable sentences.
    public var cannotBeUndone: [String]
}

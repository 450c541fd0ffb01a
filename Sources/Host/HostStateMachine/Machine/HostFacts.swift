public import CorbelAPI

/// The facts that the agent finds when it starts.
public struct HostFacts: Sendable, Hashable {
    public var booted: Slot
    /// Changes with every boot.
    public var bootID: String
    public var slots: HostSlots
    public var bootBlocks: BootBlocks
    /// The bytes of the journal; `nil` if there is none.
    public var journal: [UInt8]?
    /// Whether the host has a datastore member.
    public var hasDatastoreMember: Bool
    /// How the previous boot ended. It counts only if the boot loader has fallen back from a trial.
    public var failedBoot = FailedBoot.neverStarted
    public var agent = AgentFacts()

    public init(
        booted: Slot, bootID: String, slots: HostSlots, bootBlocks: BootBlocks, journal: [UInt8]?,
        hasDatastoreMember: Bool
    ) {
        self.booted = booted
        self.bootID = bootID
        self.slots = slots
        self.bootBlocks = bootBlocks
        self.journal = journal
        self.hasDatastoreMember = hasDatastoreMember
    }
}

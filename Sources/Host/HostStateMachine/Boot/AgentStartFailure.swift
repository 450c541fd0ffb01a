/// Decides whether to restart a machine whose agent cannot start. Nothing else ends a trial while the system runs.
///
///     booted system    | uptime             | the machine
///     good, or unknown | any                | keeps running: its workloads may be healthy
///     on trial         | below `patience`   | keeps running, and the agent tries again
///     on trial         | `patience` or more | restarts, until no tries are left and the boot loader falls back
public struct AgentStartFailure: Sendable, Hashable {
    /// How long after a boot the agent may fail to start, since a disk that it needs may appear late.
    public static let patience = Duration.seconds(600)

    /// The time since this boot.
    public var uptime: Duration
    /// `nil` if the boot loader has not reported it.
    public var booted: Slot?
    /// Empty if they cannot be read.
    public var bootBlocks: BootBlocks
    /// The bytes of the journal; `nil` if it does not exist or cannot be read.
    public var journal: [UInt8]?

    public init(uptime: Duration, booted: Slot?, bootBlocks: BootBlocks, journal: [UInt8]?) {
        self.uptime = uptime
        self.booted = booted
        self.bootBlocks = bootBlocks
        self.journal = journal
    }

    public var restartsMachine: Bool { uptime >= Self.patience && isOnTrial }

    private var isOnTrial: Bool {
        let variables = bootBlocks.current
        let committed = variables?.committed ?? HostJournal.replay(journal ?? []).record.lastGoodSlot
        // An agent arms a trial only if it knows its own slot, so a system that does not know its slot is the new one.
        guard let committed, let booted = booted ?? variables?.first else { return false }
        // The boot loader may also have fallen back to a good slot from the committed one.
        return booted != committed && variables?[booted].isSuccessful != true
    }
}

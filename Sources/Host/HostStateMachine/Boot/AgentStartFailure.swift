public import CorbelAPI

/// Decides whether to reboot a machine whose agent cannot start. Without a running agent, only a reboot ends a trial.
///
///     booted system    | uptime                | the machine
///     good, or unknown | any                   | keeps running: its workloads may be healthy
///     on trial         | below `gracePeriod`   | keeps running, and the agent tries again
///     on trial         | `gracePeriod` or more | restarts, until no tries are left and the boot loader falls back
public struct AgentStartFailure: Sendable, Hashable {
    /// How long after a boot the agent may fail to start, since a disk that it needs may appear late. A task with a
    /// shorter validation timeout shortens it, but not below a minute.
    public static let gracePeriod = Duration.seconds(600)

    /// The time since this boot.
    public var uptime: Duration
    /// `nil` if the boot loader has not reported it.
    public var booted: Slot?
    /// Both copies are empty if the boot variables cannot be read.
    public var bootBlocks: BootBlocks
    /// The bytes of the journal; `nil` if it does not exist or cannot be read.
    public var journal: [UInt8]?

    public init(uptime: Duration, booted: Slot?, bootBlocks: BootBlocks, journal: [UInt8]?) {
        self.uptime = uptime
        self.booted = booted
        self.bootBlocks = bootBlocks
        self.journal = journal
    }

    public var restartsMachine: Bool { uptime >= min(Self.gracePeriod, max(.seconds(60), timeout)) && isOnTrial }

    private var timeout: Duration {
        HostJournal.replay(journal ?? []).record.current?.task.validateTimeout ?? Self.gracePeriod
    }

    private var isOnTrial: Bool {
        let variables = bootBlocks.current
        let committed = variables?.committed ?? HostJournal.replay(journal ?? []).record.lastGoodSlot
        // Only an agent that knows its booted slot arms a trial. If the booted slot is unknown, it is therefore the
        // slot that the trial put first.
        guard let committed, let booted = booted ?? variables?.first else { return false }
        // The boot loader may also have fallen back to a good slot from the committed one.
        return booted != committed && variables?[booted].isSuccessful != true
    }
}

import Effects
import HostStateMachine
public import HostStorage
public import Logging

/// Ends a trial in which the agent cannot start, and so can neither commit the slot nor roll back.
public struct TrialRecovery: Sendable {
    private let effects: HostEffects
    private let record: StateStore
    private let logger: Logger

    /// - Parameter dataDirectory: The directory of the agent's journal.
    public init(dataDirectory: String, effects: HostEffects, logger: Logger) {
        self.effects = effects
        record = StateStore(directory: dataDirectory, files: effects.files)
        self.logger = logger
    }

    /// Restarts the machine if ``AgentStartFailure`` says so. Call it each time the agent has failed to start. State
    /// that cannot be read then counts as unknown.
    ///
    /// If both copies of the boot variables are damaged, the machine stays up: its boot loader then counts no tries,
    /// and the restarts would never end.
    public func rebootIfNeeded() async {
        // A copy is `nil` if only this system cannot reach it, for example because the partition is not mounted: the
        // boot loader may still be able to read it.
        let first = try? await effects.bootLoader.readCopy(0)
        let second = try? await effects.bootLoader.readCopy(1)
        let blocks = BootBlocks(first: first ?? [], second: second ?? [])
        if first != nil, second != nil, blocks.current == nil { return }
        let booted = try? await effects.slots.bootedSlot()
        let failure = AgentStartFailure(
            uptime: effects.time.uptime, booted: booted,
            bootBlocks: blocks, journal: try? await record.journal())
        guard failure.restartsMachine else { return }
        logger.error("rebooting: the agent cannot start, and the OS image is on trial")
        do {
            try await effects.power.reboot()
        } catch {
            logger.error("cannot reboot", metadata: ["error": "\(error)"])
        }
    }
}

import CorbelAPI
import Datastores
import Effects
import HostStateMachine
import HostStorage

/// Reads the state of the host when the agent starts.
struct HostFactsReader: Sendable {
    let effects: HostEffects
    let record: StateStore
    let address: String

    func facts() async throws -> HostFacts {
        let booted = try await effects.slots.bootedSlot()
        var slots = HostSlots()
        slots.a = Self.content(try await effects.slots.content(of: .a))
        slots.b = Self.content(try await effects.slots.content(of: .b))
        let journal = try await record.journal()
        var facts = HostFacts(
            booted: booted, bootID: try await effects.power.bootID(), slots: slots,
            bootBlocks: try await bootBlocks(booted, journal), journal: journal,
            hasDatastoreMember: try await effects.datastore(at: address).isMember())
        facts.failedBoot = await TrialMonitor(effects: effects, record: record).lastFailedBoot()
        facts.agent = try await AgentImages.facts(in: effects.files)
        return facts
    }

    /// Returns the boot variables. If their partition cannot be mounted, a good system starts without them after a
    /// grace period, since its kubelet needs the agent's balancer.
    private func bootBlocks(_ booted: Slot, _ journal: [UInt8]?) async throws -> BootBlocks {
        do {
            return BootBlocks(
                first: try await effects.bootLoader.readCopy(0), second: try await effects.bootLoader.readCopy(1))
        } catch let error as EffectError where error.code == .notFound {
            let unknown = BootBlocks(first: [], second: [])
            let failure = AgentStartFailure(
                uptime: effects.time.uptime, booted: booted, bootBlocks: unknown, journal: journal)
            guard failure.uptime >= AgentStartFailure.gracePeriod, !failure.restartsMachine else { throw error }
            return unknown
        }
    }

    private static func content(_ content: SlotState) -> SlotContent? {
        switch content {
        case .empty: nil
        case .partial(let image, _): .init(version: image.version, digest: image.digest, isComplete: false)
        case .complete(let image): .init(version: image.version, digest: image.digest, isComplete: true)
        }
    }
}

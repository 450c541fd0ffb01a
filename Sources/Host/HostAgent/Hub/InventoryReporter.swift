import APIMachinery
import CorbelAPI
import Effects
import HostStateMachine
import ResourceClient

/// Reports the host's agent version, boot, operating system and size to the hub, when the agent starts and once an
/// hour.
struct InventoryReporter: Sendable {
    let registration: HostRegistrationRecord
    let facts: HostFacts
    let effects: HostEffects
    let record: HostRecordFiles
    let hub: HubLink

    /// The granularity in bytes of the reported room for images, so that small changes cause no write.
    private static let roomStep: Int64 = 256 << 20

    /// Reports until it is cancelled. A hub that was restored from a backup thus learns of the host too.
    func run() async throws {
        let key = EdgeHost.key(namespace: registration.namespace, name: registration.name)
        while true {
            let patch = try await statusPatch()
            do {
                _ = try await hub.client().patch(
                    key, .merge, patch.json, subresource: .status, WriteOptions(fieldManager: "corbel-agent"))
                try await effects.time.sleep(for: .seconds(3600))
            } catch let error as StatusError where error.isTransient {
                try await effects.time.sleep(for: max(.seconds(30), error.retryAfter ?? .zero))
            }
        }
    }

    private func statusPatch() async throws -> EdgeHost {
        let content = facts.slots[facts.booted]
        var patch = EdgeHost(json: [:])
        patch.agentVersion = CorbelVersion.current
        patch.bootID = facts.bootID
        patch.os = BootedSystem {
            $0.slot = facts.booted
            $0.version = content?.version
            $0.digest = content?.digest
        }
        patch.inventory = try await inventory()
        return patch
    }

    private func inventory() async throws -> HostInventory {
        var inventory = try await effects.files.hardware()
        inventory.slotBytes = try await effects.slots.inactiveSlotCapacity()
        inventory.imageRoomBytes = try await record.imageRoom() / Self.roomStep * Self.roomStep
        return inventory
    }
}

extension FileReader {
    /// Returns the machine's memory and processors, which are omitted on a machine without `/proc`.
    func hardware() async throws -> HostInventory {
        var inventory = HostInventory()
        inventory.memoryBytes = try await memory("MemTotal")
        guard try await exists("/proc/cpuinfo") else { return inventory }
        let lines = String(decoding: try await read("/proc/cpuinfo", limit: 4 << 20), as: UTF8.self)
        let processors = lines.split(separator: "\n").count { $0.hasPrefix("processor") }
        if processors > 0 { inventory.processors = processors }
        return inventory
    }
}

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

    /// Memory and processors are omitted on a machine without `/proc`.
    private func inventory() async throws -> HostInventory {
        var inventory = HostInventory()
        inventory.memoryBytes = try await effects.files.memory("MemTotal")
        let processors = try await lines("/proc/cpuinfo").count { $0.hasPrefix("processor") }
        if processors > 0 { inventory.processors = processors }
        inventory.slotBytes = try await effects.slots.inactiveSlotCapacity()
        inventory.imageRoomBytes = try await record.imageRoom() / Self.roomStep * Self.roomStep
        return inventory
    }

    private func lines(_ path: String) async throws -> [Substring] {
        guard try await effects.files.exists(path) else { return [] }
        return String(decoding: try await effects.files.read(path, limit: 4 << 20), as: UTF8.self).split(
            separator: "\n")
    }
}

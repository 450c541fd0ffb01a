import APIMachinery
import CorbelAPI
import Effects
import HostStateMachine
import HubSync
import ResourceClient

/// Reports the host's agent version, boot, operating system and size to the hub, if its EdgeHost shows others.
struct InventoryReporter: Sendable {
    let registration: HostRegistrationRecord
    let facts: HostFacts
    let effects: HostEffects
    let record: HostRecordFiles
    let hub: HubLink

    /// The granularity in bytes of the reported room for images, so that small changes cause no write.
    private static let roomStep: Int64 = 256 << 20

    /// Runs until it is cancelled. It checks once an hour, and whenever the EdgeHost changes: the hub may have been
    /// restored from a backup. It also reports when the files change that an OS upgrade would discard.
    func run() async throws {
        var reported: (patch: EdgeHost, version: String?)?
        while true {
            let (patch, version) = (try await statusPatch(), hub.session.value.instructions?.resourceVersion)
            do {
                if reported?.patch != patch || reported?.version != version { try await report(patch) }
                reported = (patch, version)
                try await runTogether([
                    { try await effects.time.sleep(for: .seconds(3600)) },
                    { try await waitForDiscardedFiles(otherThan: patch.inventory) },
                    { await hub.session.wait { $0.instructions?.resourceVersion != version } },
                ])
                try Task.checkCancellation()
            } catch let error as StatusError where error.isTransient {
                try await effects.time.sleep(for: max(.seconds(5), error.retryAfter ?? .zero))
            }
        }
    }

    private func report(_ patch: EdgeHost) async throws {
        let client = await hub.cachingClient()
        let stored = try await client.get(registration.key).json
        guard MergePatch.apply(patch.json, to: stored) != stored else { return }
        _ = try await client.patch(
            registration.key, .merge, patch.json, subresource: .status, WriteOptions(fieldManager: "corbel-agent"))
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
        inventory.architecture = Architecture.local
        inventory.installationPath = await text(at: "\(record.directory)/\(AgentMode.markerFile)")
        inventory.osRelease = OSRelease.name(in: await text(at: "/etc/os-release") ?? "")
        if inventory.installationPath != nil { inventory.containerdVersion = await containerdVersion() }
        if try await effects.files.exists("/sys/fs/cgroup") {
            inventory.cgroupVersion = try await effects.files.exists("/sys/fs/cgroup/cgroup.controllers") ? 2 : 1
        }
        inventory.slotBytes = try await effects.slots.inactiveSlotCapacity()
        inventory.imageRoomBytes = try await record.imageRoom() / Self.roomStep * Self.roomStep
        return await addingDiscardedFiles(to: inventory)
    }

    private func addingDiscardedFiles(to inventory: HostInventory) async -> HostInventory {
        let changes = SlotChanges(files: effects.files, commands: effects.commands)
        // A file may vanish during the search. The hub then keeps the last list.
        guard let files = try? await changes.discardedFiles() else { return inventory }
        var completed = inventory
        completed.discardedFiles = files.prefix(HostInventory.discardedFileLimit).map {
            String(repairing: $0.utf8.prefix(200))
        }
        completed.discardedFileCount = files.count
        return completed
    }

    private func waitForDiscardedFiles(otherThan reported: HostInventory) async throws {
        if reported.discardedFileCount == nil { return await Signal().wait() }
        repeat {
            try await effects.time.sleep(for: .seconds(60))
        } while await addingDiscardedFiles(to: reported) == reported
    }

    private func containerdVersion() async -> String? {
        guard let result = try? await effects.commands.run(Command("containerd", ["--version"])) else { return nil }
        return SemanticVersion(firstIn: String(repairing: result.output))?.description
    }

    private func text(at path: String) async -> String? {
        guard let bytes = try? await effects.files.read(path, limit: 64 << 10) else { return nil }
        return String(repairing: bytes)
    }
}

extension FileReader {
    /// Returns the machine's memory and processors, which are omitted on a machine without `/proc`.
    func hardware() async throws -> HostInventory {
        var inventory = HostInventory()
        inventory.memoryBytes = try await memory("MemTotal")
        guard try await exists("/proc/cpuinfo") else { return inventory }
        let lines = String(repairing: try await read("/proc/cpuinfo", limit: 4 << 20))
        let processors = lines.split(separator: "\n").count { $0.hasPrefix("processor") }
        if processors > 0 { inventory.processors = processors }
        return inventory
    }
}

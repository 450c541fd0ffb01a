import APIMachinery
import CloudConfigRunner
import Components
import ContentDistribution
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubConnection
import HubSync
import ResourceClient

/// Reports the host's agent version, boot, operating system and size to the hub, if its EdgeHost shows others.
struct InventoryReporter: Component {
    let name = "inventory"
    let registration: HostRegistrationRecord
    let facts: HostFacts
    let effects: HostEffects
    let record: StateStore
    let hub: HubLink
    let images: HostImages
    var hardware = Observed<HostHardware?>(nil)

    /// The granularity in bytes of the reported room for images, so that small changes cause no write.
    private static let roomStep: Int64 = 256 << 20

    /// The last complete reading, and its uptime.
    var inventory: (patch: EdgeHost, uptime: Duration)?
    var reported: (patch: EdgeHost, version: String?)?

    /// The hub may have been restored from a backup.
    var inputs: [Input] {
        [
            Input(hub.session) { $0.instructions?.resourceVersion }, Input(hub.session) { $0.hubCAs },
            Input(hardware) { $0 },
        ]
    }
    let interval: Duration? = .seconds(60)

    /// Reads everything once an hour and when the EdgeHost changes, and in between only the trusted keys, the
    /// networks and the files that an OS upgrade would discard.
    mutating func reconcile() async throws {
        let (now, version) = (effects.time.uptime, hub.session.value.instructions?.resourceVersion)
        if inventory.map({ now - $0.uptime >= .seconds(3600) }) ?? true || reported?.version != version {
            inventory = (try await statusPatch(), now)
        } else if let known = inventory?.patch.inventory {
            let current = await addingDiscardedFiles(to: known)
            inventory?.patch.inventory = current
        }
        let cas = hub.session.value.hubCAs
        inventory?.patch.inventory.hubCAs = cas
        let url = hub.url
        inventory?.patch.inventory.hubURL = url
        let encryption = try? await record.encryption()
        inventory?.patch.inventory.encryption = encryption
        // A damaged key must not hold up the report. The next download names that key.
        if let keys = try? await images.trustedKeyIDs() {
            inventory?.patch.inventory.imageKeys = keys.count <= HostInventory.imageKeyLimit ? keys : []
        }
        if let networks = try? await networks() { inventory?.patch.inventory.networks = networks }
        if let hardware = hardware.value { inventory?.patch.inventory.hardware = hardware }
        guard let patch = inventory?.patch, reported?.patch != patch || reported?.version != version else { return }
        try await report(patch)
        reported = (patch, version)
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
        patch.agentVersion = facts.agent.release.version
        patch.agentCapabilities = facts.agent.release.capabilities
        // In a merge patch, only null removes the image of an earlier agent.
        patch.json[path: EdgeHost.fields.agentImage.path] = facts.agent.image.map { .string($0) } ?? .null
        patch.bootID = facts.bootID
        patch.os = BootedSystem {
            $0.slot = facts.booted
            $0.version = content?.version
            $0.digest = content?.digest
        }
        patch.inventory = try await readInventory()
        return patch
    }

    private func readInventory() async throws -> HostInventory {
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

    private func networks() async throws -> [HostNetwork]? {
        let ip = NetworkInterfaces(effects: effects)
        guard let interfaces = try await ip.query(["address", "show", "up"]) else { return nil }
        var routes: [JSONValue] = []
        for family in ["-4", "-6"] {
            let output = try? await ip.run(["-json", family, "route", "show", "default"])
            routes += (try? JSONValue(parsing: output ?? []))?.arrayValue ?? []
        }
        return HostNetwork.all(interfaces: interfaces, routes: routes)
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

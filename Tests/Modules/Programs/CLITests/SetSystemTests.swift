import APIMachinery
import CorbelAPI
import Effects
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel host set-image against a hub", .timeLimit(.minutes(1)))
struct SetSystemTests {
    /// Creates the pack `os` 2.0.0 with its image, 3.0.0 without, and the hosts `a`, `b` and `c`.
    private static func prepare(_ hub: TestHub) async throws {
        let image = try await hub.pushSystemImage()
        for (version, uri) in [("2.0.0", "os@\(image)"), ("3.0.0", "os:3")] {
            var pack = Pack(namespace: "default", name: "os-\(version)")
            (pack.packName, pack.version, pack.layer) = ("os", version, .os)
            pack.values = "options: {system.uri: \"\(uri)\"}"
            _ = try await hub.client.create(pack, by: "test")
        }
        for name in ["a", "b", "c"] {
            var host = EdgeHost(namespace: "default", name: name)
            (host.isApproved, host.labels) = (true, ["shelf": "north"])
            _ = try await hub.client.create(host, by: "test")
        }
    }

    /// Reports the end of each assigned task, as the agents would: a failure on `b`, unless it is retried.
    private static func runAgents(_ hub: TestHub, from version: String) async throws {
        var options = ListOptions(namespace: "default")
        options.resourceVersion = version
        for try await event in try await hub.client.watch(EdgeHost.groupKind, options) {
            var host: EdgeHost
            switch event {
            case .added(let object), .modified(let object): host = EdgeHost(object)
            case .deleted, .bookmark: continue
            }
            guard let task = host.assignedTask, host.taskStatus?.id != task.id else { continue }
            let fails = host.name == "b" && !task.parameters.retriesFailedImage
            host.taskStatus = HostTaskStatus(
                id: task.id, phase: fails ? .reverted : .done, reason: fails ? .bootFailed : nil, message: "it hung")
            host.slots = SlotStatus { $0.a = SlotStatus.Content { $0.digest = task.target?.osDigest ?? "" } }
            // After a conflict, the watch delivers the newer version.
            _ = try? await hub.agent(of: host).updateStatus(host, by: "corbel-agent")
        }
    }

    @Test("Hosts change one after another, until one fails")
    func haltsAtFirstFailure() async throws {
        try await TestHub.run(hasControllers: true) { hub in
            try await Self.prepare(hub)
            let version = try await hub.client.list(EdgeHost.groupKind, ListOptions()).resourceVersion
            let commands: @Sendable () async throws -> Void = {
                let halted = try await hub.corbel("host", "set-image", "--selector", "shelf=north", "os:2.0.0")
                #expect(halted.code == 1 && halted.results == "edgehost.corbel.dev/a runs os:2.0.0\n", "\(halted)")
                #expect(halted.progress.contains("BootFailed: it hung"), "\(halted)")
                #expect(try await hub.client.find(EdgeHost.self, namespace: "default", name: "c")?.system == nil)
                #expect(
                    try await hub.corbel("get", "edgehosts", "-o", "wide").results.contains("os:2.0.0 (BootFailed)"))
                let retried = try await hub.corbel("host", "set-image", "b", "os:2.0.0", "--retry")
                #expect(retried.code == 0, "\(retried)")
            }
            try await runTogether([commands, { try await Self.runAgents(hub, from: version) }])
        }
    }

    @Test("The hub rejects a system that cannot be installed, and an image that a user names")
    func rejectsInvalidSystems() async throws {
        try await TestHub.run { hub in
            try await Self.prepare(hub)
            let claim = EdgeHost.mergePatch { $0.consumerCluster = "shop" }
            _ = try await hub.client.amend(EdgeHost.key(namespace: "default", name: "c"), by: "test") { _ in claim }
            for (host, pack, problem) in [
                ("a", "other:1", "no OS pack"), ("a", "os:1", "only 2.0.0, 3.0.0"),
                ("a", "os:3.0.0", "no OS image os:3"), ("c", "os:2.0.0", "belongs to the EdgeCluster shop"),
            ] {
                let result = try await hub.corbel("host", "set-image", host, pack, "--no-wait")
                #expect(result.code == 1 && result.progress.contains(problem), "\(result)")
            }
            let forged: JSONValue = ["spec": ["os": ["pack": "os", "version": "2.0.0", "image": "other"]]]
            let key = EdgeHost.key(namespace: "default", name: "a")
            let stored = EdgeHost(try await hub.client.amend(key, by: "test") { _ in forged })
            #expect(stored.system?.image?.hasPrefix("os@sha256:") == true)
        }
    }

    @Test("An image is quarantined when two free hosts have rolled back, and no other gets it until its release")
    func quarantinesImage() async throws {
        try await TestHub.run(hasControllers: true) { hub in
            try await Self.prepare(hub)
            for name in ["a", "b", "c"] {
                _ = try await hub.corbel("host", "set-image", name, "os:2.0.0", "--no-wait")
            }
            for name in ["a", "b"] {
                let host = try await Self.host(name, at: hub) { $0.assignedTask != nil }
                let task: JSONValue = [
                    "id": .string(host.assignedTask?.id ?? ""), "phase": "Reverted", "cause": "Host",
                ]
                _ = try await hub.agent(of: host).patch(
                    host.key, .merge, ["status": ["task": task]], subresource: .status,
                    WriteOptions(fieldManager: "corbel-agent"))
            }
            let held = try await Self.host("c", at: hub) {
                $0.condition(.upToDate)?.reason.rawValue == "ImageQuarantined"
            }
            #expect(held.assignedTask == nil)
            let refused = try await hub.corbel("host", "set-image", "a", "os:2.0.0", "--retry", "--no-wait")
            #expect(refused.code == 1 && refused.progress.contains("is quarantined"), "\(refused)")
            let misnamed = try await hub.corbel("image", "release", "corbel/os:2")
            #expect(misnamed.code == 1 && misnamed.progress.contains("corbel get quarantines"), "\(misnamed)")
            let quarantines = try await hub.client.list(ImageQuarantine.self, namespace: "default")
            let released = try await hub.corbel("image", "release", quarantines.first?.name ?? "")
            try #require(released.code == 0, "\(released)")
            _ = try await Self.host("c", at: hub) { $0.assignedTask != nil }
        }
    }

    /// Returns a host once it meets a condition.
    private static func host(_ name: String, at hub: TestHub, once isMet: (EdgeHost) -> Bool) async throws -> EdgeHost {
        while true {
            try Task.checkCancellation()
            let found = EdgeHost(try await hub.client.get(EdgeHost.key(namespace: "default", name: name)))
            if isMet(found) { return found }
            await Task.yield()
        }
    }
}

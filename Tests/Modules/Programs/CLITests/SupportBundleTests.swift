import APIMachinery
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel cluster support-bundle against a hub", .timeLimit(.minutes(5)))
struct SupportBundleTests {
    /// Every planted secret contains this word.
    private static let marker = "planted"
    /// The values of the project's Secret.
    private static let values = [#"planted "one""#, "first planted line\n  second planted line"]
    /// A text that quotes them in every form.
    private static let quotation =
        "quoted: \(values[0]), \(Base64.encode(Array(values[0].utf8))), first planted line; second planted line."

    /// Creates the cluster `site` with the control-plane host `a` and the revoked worker `b`, and plants secrets.
    private func plant(at hub: TestHub) async throws {
        try await createSecret("passwords", ["one": Self.values[0], "two": Self.values[1]], at: hub)
        for name in ["a", "b"] {
            var host = EdgeHost(namespace: "default", name: name)
            (host.isApproved, host.isRevoked) = (true, name == "b")
            host.annotations = ["note": "planted in an annotation"]
            _ = try await hub.client.create(host, by: "test")
        }
        var cluster = EdgeCluster(namespace: "default", name: "site")
        cluster.spec = [
            "profiles": [["name": "base", "version": "1.0.0", "layers": [["name": "db", "values": "a: planted"]]]],
            "variables": ["word": "planted in a variable"],
            "pools": [
                ["name": "cp", "role": "control-plane", "hosts": ["a"]],
                ["name": "tills", "role": "worker", "hosts": ["b"]],
            ],
        ]
        cluster = try await hub.client.create(cluster, by: "test")
        cluster.controlPlaneMembers = ["a"]
        cluster.json["status", "pivot"] = ["step": "Deleted", "site": ["cluster": cluster.json]]
        cluster.set(Condition(.ready, .isFalse, reason: "Test", message: Self.quotation), now: SystemClock().now)
        _ = try await hub.client.updateStatus(cluster, by: "test")
        let change: JSONValue = ["path": "db.word", "from": "planted before", "to": "planted after"]
        let update = Samples.update(plan: ["impact": "Reboot", "layers": [["layer": "db", "changes": [change]]]])
        _ = try await hub.client.create(update, by: "test")
        var snapshot = EtcdSnapshot(namespace: "default", name: "site.nightly")
        snapshot.clusterName = "site"
        _ = try await hub.client.create(snapshot, by: "test")
        for name in ["site", "planted-elsewhere"] {
            _ = try await hub.client.create(AlertLog(namespace: "default", name: name), by: "test")
        }
        var event = Event(namespace: "default", name: "site.1")
        event.json["involvedObject"] = ["kind": "EdgeCluster", "namespace": "default", "name": "site"]
        event.json["message"] = "cannot reach https://ada:planted@proxy.example"
        _ = try await hub.client.create(event, by: "test")
    }

    private func createSecret(
        _ name: String, _ data: [String: String], type: String = "Opaque", at hub: TestHub
    ) async throws {
        var secret = Secret(namespace: "default", name: name)
        secret.type = type
        secret.encodedData = data.mapValues { Base64.encode(Array($0.utf8)) }
        _ = try await hub.client.create(secret, by: "test")
    }

    /// Waits for a request to the host `a`, and records its response as the hub does.
    private func respond(to kind: String, at hub: TestHub) async throws {
        let (key, annotation) = (EdgeHost.key(namespace: "default", name: "a"), "corbel.dev/\(kind)")
        let waiter = ObjectWaiter(
            client: hub.client, time: SystemClock(), progress: ProgressReporter(RecordingTerminal()),
            timeout: .seconds(200))
        let text = try await waiter.wait(for: key) { $0?.annotation(annotation) }
        var request = try JSONValue(parsing: text)
        let data = ["logs": "the \(kind) of a; \(Self.quotation)"]
        try await createSecret("a-\(kind)", data, type: "corbel.dev/host-logs", at: hub)
        request["response"] = ""
        let patch: JSONValue = ["metadata": ["annotations": [annotation: .string(request.encodedText)]]]
        _ = try await hub.client.amend(key, by: "test") { _ in patch }
    }

    @Test("The archive has what can be reached, says what cannot, and contains no planted secret")
    func containsNoSecrets() async throws {
        try await TestHub.run { hub in
            try await plant(at: hub)
            async let running = hub.corbel("cluster", "support-bundle", "site", "--out", "site.tar", "-o", "json")
            for kind in ["site-state", "logs"] { try await respond(to: kind, at: hub) }
            let run = try await running
            #expect(run.code == 0, "\(run)")
            #expect(try run.json["missing"] == ["hosts/b.log: the host is unreachable or revoked"])

            let extraction = Command("tar", ["--extract", "--to-stdout", "--file", "\(hub.directory)/site.tar"])
            let result = try await SubprocessRunner().run(extraction)
            let text = String(decoding: result.output, as: UTF8.self)
            #expect(result.isSuccess)
            let expected = [
                "the logs of a; quoted: ***, ***, ***; ***.", "the site-state of a", "tills", "db.word",
                "ada:***@proxy.example", "isStoreShared", "missing: hosts/b.log", "site.nightly", "AlertLog",
            ]
            #expect(expected.filter { !text.contains($0) } == [])
            #expect(text.split(separator: "\n").filter { $0.contains(Self.marker) } == [])
        }
    }
}

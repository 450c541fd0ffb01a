import APIMachinery
import CorbelAPI
import EffectsLinux
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel host logs and restart against a hub", .timeLimit(.minutes(5)))
struct HostCommandTests {
    private static let key = EdgeHost.key(namespace: "default", name: "a")

    /// Runs `body` with a hub and its approved host `a`.
    private func withHost(
        reachable: Condition.Status = .isTrue, _ body: @escaping @Sendable (TestHub) async throws -> Void
    ) async throws {
        try await TestHub.run { hub in
            var host = EdgeHost(namespace: "default", name: "a")
            host.isApproved = true
            _ = try await hub.client.create(host, by: "test")
            host.json["status", "bootID"] = "boot-1"
            host.set(Condition(.reachable, reachable, reason: "Test"), now: SystemClock().now)
            try await report(host.status, to: hub)
            try await body(hub)
        }
    }

    /// Writes to the host's status. The hub writes its reachability at the same time.
    private func report(_ status: JSONValue, to hub: TestHub) async throws {
        _ = try await hub.client.patch(
            Self.key, .merge, ["status": status], subresource: .status, WriteOptions(fieldManager: "test"))
    }

    /// Waits for a request, and returns its annotation and content.
    private func request(_ name: String, at hub: TestHub) async throws -> (annotation: String, json: JSONValue) {
        let annotation = "corbel.dev/\(name)"
        let waiter = ObjectWaiter(
            client: hub.client, time: SystemClock(), progress: ProgressReporter(RecordingTerminal()),
            timeout: .seconds(300))
        let text = try await waiter.wait(for: Self.key) { $0?.annotation(annotation) }
        return (annotation, try JSONValue(parsing: text))
    }

    /// Records a host's response, as the hub does.
    private func respond(_ text: String, to name: String, at hub: TestHub) async throws {
        var (annotation, json) = try await request(name, at: hub)
        json["response"] = .string(text)
        let patch: JSONValue = ["metadata": ["annotations": [annotation: .string(json.encodedText)]]]
        _ = try await hub.client.amend(Self.key, by: "test") { _ in patch }
    }

    @Test("The logs are printed, and the hub keeps no copy")
    func printsAndDeletesLogs() async throws {
        try await withHost { hub in
            async let running = hub.corbel("host", "logs", "a", "--since", "10m", "-o", "json")
            #expect(try await request("logs", at: hub).json["sinceSeconds"] == 600)
            var secret = Secret(namespace: "default", name: "a-logs")
            secret.json["data"] = ["logs": .string(Base64.encode(Array("a line\n".utf8)))]
            _ = try await hub.client.create(secret, by: "test")
            try await respond("", to: "logs", at: hub)
            let run = try await running
            #expect(run.code == 0, "\(run)")
            #expect(try run.json == ["host": "a", "logs": "a line\n"])
            #expect(try await !hub.client.exists(secret.key))
        }
    }

    @Test("The command ends once the host reports a new boot ID")
    func restartWaitsForNewBootID() async throws {
        try await withHost { hub in
            async let running = hub.corbel("host", "restart", "a")
            #expect(try await request("restart", at: hub).json["bootID"] == "boot-1")
            try await report(["bootID": "boot-2"], to: hub)
            let run = try await running
            #expect(run.code == 0 && run.results == "edgehost.corbel.dev/a restarted\n", "\(run)")
        }
    }

    @Test("A rejected restart is reported with its reason")
    func reportsRejectedRestart() async throws {
        try await withHost { hub in
            async let running = hub.corbel("host", "restart", "a")
            try await respond("it is busy", to: "restart", at: hub)
            let run = try await running
            #expect(run.code == 1 && run.progress.contains("a rejected the restart: it is busy"), "\(run)")
        }
    }

    @Test("The command reports an unreachable host, and times out")
    func timesOutForUnreachableHost() async throws {
        try await withHost(reachable: .isFalse) { hub in
            // A busy machine may need longer than two seconds to read the host.
            for seconds in [2, 8, 32] {
                let run = try await hub.corbel("host", "logs", "a", "--timeout", "\(seconds)s")
                #expect(run.code == 1 && run.progress.contains("a has not sent its logs within \(seconds)s"), "\(run)")
                if run.progress.contains("a has been unreachable since") { return }
            }
            Issue.record("the command does not say that the host is unreachable")
        }
    }

    @Test("No request is sent to a revoked host")
    func sendsNothingToRevokedHost() async throws {
        try await withHost { hub in
            #expect(try await hub.corbel("host", "revoke", "a").code == 0)
            let run = try await hub.corbel("host", "restart", "a")
            #expect(run.code == 1 && run.progress.contains("a: it is Revoked"), "\(run)")
            #expect(try await hub.client.get(Self.key).annotations.isEmpty)
        }
    }

    @Test("The period is checked before anything is sent", arguments: ["0s", "31d"])
    func validatesSinceOption(since: String) async throws {
        let run = try await CommandLineRun(["host", "logs", "a", "--since", since], in: "/nowhere")
        #expect(run.code == 1 && run.progress.contains("is not between 1s and 30d"), "\(run)")
    }
}

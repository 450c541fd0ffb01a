import Components
import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import HostStorage
import HubConnection
import HubSync
import PKI
import TestSupport
import Testing

@testable import HostAgent
@testable import SiteServices

@Suite("Users' requests to a host, on the host", .timeLimit(.minutes(1)))
struct HostRequestHandlerTests {
    private static let restart: JSONValue = ["id": "1", "bootID": "boot-1"]
    private static let noLink = StatusError(.serviceUnavailable, "no link")

    /// Returns the report of an idle host, with a task status in this phase.
    private static func report(_ phase: HostTaskStatus.Phase?) throws -> HostReport {
        let facts = HostFacts(
            booted: .a, bootID: "boot-1", slots: HostSlots(a: SlotContent(version: "1.2.3", digest: "sha256:1")),
            bootBlocks: .initial(committed: .a), journal: nil, hasDatastoreMember: false)
        var stateMachine = HostStateMachine()
        let actions = stateMachine.handle(.started(facts), at: HostMoment(uptime: .zero, now: ManualClock.start))
        let reports = actions.compactMap { if case .report(let report) = $0.operation { report } else { nil } }
        var report = try #require(reports.first)
        report.task = phase.map { HostTaskStatus(id: "t", phase: $0, message: "at work") }
        return report
    }

    private func requests(
        on host: TestHost, _ report: HostReport?, _ commands: (any CommandRunner)? = nil
    ) async throws -> HostRequestHandler {
        let machine = MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: "default", owners: { [] }, time: host.time,
            logger: host.logger)
        if let report { await machine.record(report) }
        let hub = host.hub
        _ = try await hub.register()
        var effects = host.effects
        effects.commands = commands ?? host.commands
        return HostRequestHandler(
            configuration: host.configuration, bootID: try await host.power.bootID(), effects: effects,
            hub: hub, machine: machine, logger: host.logger)
    }

    private static func responseCount(from host: TestHost) -> Int {
        host.httpClient.calls.count { $0.url.hasSuffix("/response") }
    }

    @Test("Only the holder of an image key replaces it, and the old key cannot return")
    func replacesImageKey() async throws {
        let record = StateStore(directory: "/data", files: MemoryFiles())
        let old = Signer()
        let new = Signer()
        try await record.files.makeDirectory(record.trustedKeyDirectory, mode: 0o755)
        try await record.files.writeDurably(
            record.trustedKeyDirectory + "/old.pem", old.verifier.pem.bytes, mode: 0o644)
        for (signer, next, isAccepted) in [(new, new, false), (old, new, true), (old, new, true), (old, old, false)] {
            var replacement = ImageKeyReplacement(key: try next.verifier.pem.text)
            replacement.signature = try signer.sign(replacement.signedBytes)
            #expect(try await record.apply(replacement).isEmpty == isAccepted)
        }
        #expect(try await record.files.list(record.trustedKeyDirectory).map(\.name) == [new.verifier.keyID + ".pem"])
    }

    @Test("A request restarts a host once, however often it arrives")
    func restartsOnce() async throws {
        let host = try TestHost(files: TestHost.registeredFiles)
        for _ in 0..<2 {
            // As after each start of the agent.
            let requests = try await requests(on: host, try Self.report(nil))
            #expect(try await requests.response(to: Self.restart) == nil)
            #expect(try await host.power.bootID() == "boot-2")
        }
    }

    @Test(
        "A host restarts while its task waits for a rollout, or cannot reboot it, but not while it applies the task",
        arguments: [(.prepared, false), (.applying, true), (.rebooting, false), (.validating, true), (.done, false)]
            as [(HostTaskStatus.Phase, Bool)])
    func refusesRestartDuringTask(phase: HostTaskStatus.Phase, isBusy: Bool) async throws {
        let host = try TestHost(files: TestHost.registeredFiles)
        let response = try await requests(on: host, try Self.report(phase)).response(to: Self.restart)
        #expect(response == (isBusy ? "it is running a task (at work)" : nil))
        #expect(try await host.power.bootID() == (isBusy ? "boot-1" : "boot-2"))
    }

    @Test("A host does not restart if that would cost etcd its quorum", arguments: [0, 1])
    func refusesRestartWithoutQuorum(unreachableMembers: Int) async throws {
        let members = (1...3).map { number -> JSONValue in
            [
                "ID": .string("\(number)"), "name": .string("host-\(number)"),
                "clientURLs": [.string("https://192.0.2.1\(number):2379")],
            ]
        }
        let host = try TestHost(files: TestHost.registeredFiles.merging(TestHost.controlPlaneFiles) { $1 }) { request in
            if unreachableMembers > 0, request.url.contains("192.0.2.13") { throw StatusError(.timeout, "no response") }
            return HTTPResponse(["members": .array(members)])
        }
        let response = try await requests(on: host, try Self.report(nil)).response(to: Self.restart)
        #expect((response?.contains("etcd would lose its quorum") ?? false) == (unreachableMembers > 0))
        #expect(try await host.power.bootID() == (unreachableMembers > 0 ? "boot-1" : "boot-2"))
    }

    @Test("A member whose cluster is unreachable goes down only by force", arguments: ["restart", "power-off"])
    func needsForceWithoutSite(kind: String) async throws {
        let host = try TestHost(files: TestHost.registeredFiles)
        var report = try Self.report(nil)
        report.running = HostState.decodeField([
            "revision": "r1", "osDigest": "sha256:1", "kubernetesVersion": "1.33.6",
        ])
        var handler = try await requests(on: host, report)
        handler.kind = kind
        #expect(try await handler.response(to: Self.restart)?.contains("only by force") == true)
        #expect(try await handler.response(to: ["id": "2", "bootID": "boot-1", "force": true]) == nil)
        #expect(try await host.power.bootID() == (kind == "restart" ? "boot-2" : "boot-0"))
    }

    @Test("A response that does not reach the hub is sent three times")
    func sendsResponseThreeTimes() async throws {
        let host = try TestHost(files: TestHost.registeredFiles) { _ in throw Self.noLink }
        // The host refuses, because there is no report yet.
        let handler = try await requests(on: host, nil)
        handler.hub.session.push(TestHost.greeting(requests: ["restart": Self.restart]))
        // Cancelled at the end of the test.
        async let _ = host.run(handler.all)
        for _ in 0..<2 { await host.time.advance(by: .seconds(30), withSleepers: 1) }
        try await until { Self.responseCount(from: host) == 3 }
        // A handler that paused for a fourth attempt would not get to the next request.
        handler.hub.session.push(TestHost.greeting(requests: ["restart": ["id": "2", "bootID": "boot-1"]]))
        await host.time.waitForSleeper()
        let ids = try host.httpClient.calls.compactMap { try JSONValue(parsing: $0.body)["id"]?.stringValue }
        #expect(ids == ["1", "1", "1", "2"])
    }

    @Test("A host that loses its link responds once it is back")
    func respondsAfterReconnecting() async throws {
        let host = try TestHost(files: TestHost.registeredFiles) { _ in throw Self.noLink }
        let handler = try await requests(on: host, nil)
        let greeting = TestHost.greeting(requests: ["restart": Self.restart])
        handler.hub.session.push(greeting)
        // Cancelled at the end of the test.
        async let _ = host.run(handler.all)
        await host.time.waitForSleeper()
        handler.hub.session.change { $0.end(with: Self.noLink) }
        for _ in 0..<3 { await host.time.advance(by: .seconds(30)) }
        #expect(Self.responseCount(from: host) == 1, "no attempt is used up without a session")
        handler.hub.session.push(greeting)
        // The handler sleeps without a session too, so a sleeper is no sign of the next attempt.
        try await until { Self.responseCount(from: host) == 2 }
    }

    @Test("A host restarts even if its logs cannot be read")
    func restartsWhileLogsHang() async throws {
        let host = try TestHost(files: TestHost.registeredFiles)
        let handler = try await requests(on: host, try Self.report(nil), EndlessCommands())
        let logs: JSONValue = ["id": "2", "sinceSeconds": 600]
        handler.hub.session.push(TestHost.greeting(requests: ["logs": logs, "restart": Self.restart]))
        // Cancelled at the end of the test.
        async let _ = host.run(handler.all)
        try await until { try await host.power.bootID() == "boot-2" }
    }

    @Test("The logs show the slots, the boot variables and the output of each command, without credentials")
    func collectsMaskedLogs() async throws {
        let commands = RecordedCommands(.exited(0), output: "password=hunter22 is wrong\n")
        var host = try TestHost(files: TestHost.registeredFiles, commands: commands)
        host.bootLoader = GoodBootLoader()
        let requests = try await requests(on: host, try Self.report(nil))
        let logs = try #require(try await requests.response(to: ["id": "1", "sinceSeconds": 600]))
        #expect(logs.contains(#""version": "1.2.3""#))
        #expect(logs.contains("committed=A") && logs.contains("copy 1:\ndamaged or missing"))
        let journal = "journalctl --no-pager --output=short-iso --since=-600s --unit=kubelet"
        #expect(logs.contains("\n$ \(journal)\npassword=*** is wrong\n"))
        #expect(commands.lines.contains { $0.hasPrefix("sh -c \(journal) 2>&1 | tail") })
    }

    @Test("The logs are no longer than the hub accepts")
    func logsFitHubLimit() {
        for distribution in Distributions.all {
            let commands = HostLogs.commands(ofLast: 3600, sources: distribution.logSources)
            #expect(commands.reduce(0) { $0 + $1.limit } < 900_000)
        }
    }
}

/// Programs that do not end until they are cancelled.
private struct EndlessCommands: CommandRunner {
    func run(_ command: Command) async throws -> CommandResult {
        await Signal().wait()
        throw CancellationError()
    }
}

/// A boot loader with one intact copy of its variables.
private struct GoodBootLoader: BootLoader {
    func readBlock(_ index: Int) async throws -> [UInt8] {
        index == 0 ? BootBlocks.initial(committed: .a).first : []
    }
    func writeBlock(_ index: Int, _ bytes: [UInt8]) async throws {}
}

import CorbelAPI
import Effects
import HostStateMachine
import TestSupport
import Synchronization
import Testing

@testable import HostAgent

@Suite("Users' requests to a host, on the host", .timeLimit(.minutes(1)))
struct HostRequestsTests {
    private static let restart: JSONValue = ["id": "1", "bootID": "boot-1"]

    /// Returns what a host reports that has nothing to do, but for the status of its last task.
    private static func report(_ phase: HostTaskStatus.Phase?) throws -> HostReport {
        let facts = HostFacts(
            booted: .a, bootID: "boot-1", slots: HostSlots(a: SlotContent(version: "1.2.3", digest: "sha256:1")),
            bootBlocks: .initial(committed: .a), journal: nil, hasEtcdMember: false)
        var plan = HostStateMachine()
        let actions = plan.handle(.started(facts), at: HostMoment(uptime: .zero, now: ManualClock.start))
        let reports = actions.compactMap { if case .report(let report) = $0.operation { report } else { nil } }
        var report = try #require(reports.first)
        report.task = phase.map { HostTaskStatus(id: "t", phase: $0, message: "at work") }
        return report
    }

    private func requests(
        on host: TestHost, _ report: HostReport?, _ commands: (any CommandRunner)? = nil
    ) async throws -> HostRequests {
        let machine = MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: "default", planes: { [] }, time: host.time,
            logger: host.logger)
        if let report { await machine.take(report) }
        let hub = host.hub
        _ = try await hub.register()
        var effects = host.effects
        effects.commands = commands ?? host.commands
        return HostRequests(
            configuration: host.configuration, bootID: try await host.power.bootID(), effects: effects,
            hub: hub, machine: machine, logger: host.logger)
    }

    /// Carries out what the heartbeats of five minutes bring.
    ///
    /// - Parameter sleepers: How many parts of the agent sleep when they have nothing to do.
    private func run(_ requests: HostRequests, on host: TestHost, sleepers: Int = 3) async {
        await withDiscardingTaskGroup { group in
            group.addTask { try? await requests.hub.keepAlive() }
            await host.time.waitForSleeper()
            group.addTask { try? await requests.run() }
            for _ in 0..<10 { await host.time.advance(by: .seconds(30), withSleepers: sleepers) }
            #expect(await host.time.waitForSleepers(sleepers))
            group.cancelAll()
        }
    }

    private static func answers(from host: TestHost) -> Int { host.httpClient.calls.count { $0.url.hasSuffix("/answer") } }

    @Test("A request restarts a host once, however often it arrives")
    func restartsOnce() async throws {
        let host = try TestHost(files: TestHost.registeredFiles)
        for _ in 0..<2 {
            // As after each start of the agent.
            let requests = try await requests(on: host, try Self.report(nil))
            #expect(try await requests.answer(to: Self.restart) == nil)
            #expect(try await host.power.bootID() == "boot-2")
        }
    }

    @Test(
        "A host restarts while its task waits for a rollout, or cannot reboot it, but not while it applies the task",
        arguments: [(.prepared, false), (.applying, true), (.rebooting, false), (.validating, true), (.done, false)]
            as [(HostTaskStatus.Phase, Bool)])
    func busy(phase: HostTaskStatus.Phase, isBusy: Bool) async throws {
        let host = try TestHost(files: TestHost.registeredFiles)
        let answer = try await requests(on: host, try Self.report(phase)).answer(to: Self.restart)
        #expect(answer == (isBusy ? "it is carrying out a task (\(phase.rawValue): at work)" : nil))
        #expect(try await host.power.bootID() == (isBusy ? "boot-1" : "boot-2"))
    }

    @Test("A host does not restart if that would cost etcd its quorum", arguments: [0, 1])
    func quorum(silentMembers: Int) async throws {
        let members = (1...3).map { number -> JSONValue in
            [
                "ID": .string("\(number)"), "name": .string("host-\(number)"),
                "clientURLs": [.string("https://192.0.2.1\(number):2379")],
            ]
        }
        let host = try TestHost(files: TestHost.registeredFiles.merging(TestHost.controlPlaneFiles) { $1 }) { call in
            if silentMembers > 0, call.url.contains("192.0.2.13") { throw StatusError(.timeout, "no answer") }
            return HTTPResponse(["members": .array(members)])
        }
        let answer = try await requests(on: host, try Self.report(nil)).answer(to: Self.restart)
        #expect((answer?.contains("etcd would lose its quorum") ?? false) == (silentMembers > 0))
        #expect(try await host.power.bootID() == (silentMembers > 0 ? "boot-1" : "boot-2"))
    }

    @Test("An answer that does not reach the hub is sent three times")
    func attempts() async throws {
        let host = try TestHost(files: TestHost.registeredFiles) { call in
            if call.url.hasSuffix("/answer") { throw StatusError(.serviceUnavailable, "no link") }
            return HTTPResponse(["state": "Approved", "requests": ["restart": Self.restart]])
        }
        // The host refuses, because there is no report yet.
        await run(try await requests(on: host, nil), on: host)
        #expect(Self.answers(from: host) == 3)
    }

    @Test("A host that loses its link answers once it is back")
    func lostLink() async throws {
        // The link breaks with the first answer, for longer than three heartbeats.
        let failures = Mutex<Int?>(nil)
        let host = try TestHost(files: TestHost.registeredFiles) { call in
            let left = failures.withLock { left in
                if left == nil, call.url.hasSuffix("/answer") { left = 6 }
                left = left.map { $0 - 1 }
                return left ?? -1
            }
            if left >= 0 { throw StatusError(.serviceUnavailable, "no link") }
            return HTTPResponse(["state": "Approved", "requests": ["restart": Self.restart]])
        }
        await run(try await requests(on: host, nil), on: host)
        #expect(Self.answers(from: host) == 2)
    }

    @Test("A host restarts even if its logs cannot be read")
    func failingDisk() async throws {
        let host = try TestHost(files: TestHost.registeredFiles) { _ in
            let logs: JSONValue = ["id": "2", "sinceSeconds": 600]
            return HTTPResponse(["state": "Approved", "requests": ["logs": logs, "restart": Self.restart]])
        }
        let requests = try await requests(on: host, try Self.report(nil), EndlessCommands())
        await run(requests, on: host, sleepers: 2)
        #expect(try await host.power.bootID() == "boot-2")
    }

    @Test("The logs show the slots, the boot variables and the output of each command, without credentials")
    func logs() async throws {
        let commands = RecordedCommands(.exited(0), output: "password=hunter22 is wrong\n")
        var host = try TestHost(files: TestHost.registeredFiles, commands: commands)
        host.bootLoader = GoodBootLoader()
        let requests = try await requests(on: host, try Self.report(nil))
        let logs = try #require(try await requests.answer(to: ["id": "1", "sinceSeconds": 600]))
        #expect(logs.contains(#""version": "1.2.3""#))
        #expect(logs.contains("committed=A") && logs.contains("copy 1:\ndamaged or missing"))
        let journal = "journalctl --no-pager --output=short-iso --since=-600s --unit=kubelet"
        #expect(logs.contains("\n$ \(journal)\npassword=*** is wrong\n"))
        #expect(commands.lines.contains { $0.hasPrefix("sh -c \(journal) 2>&1 | tail") })
    }

    @Test("The logs are no longer than the hub accepts")
    func size() {
        #expect(HostLogs.commands(ofLast: 3600).reduce(0) { $0 + $1.limit } < 900_000)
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

import CorbelAPI
import Effects
import Synchronization
import TestSupport
import Testing

@testable import HostAgent

@Suite("Stages of a host")
struct StageRunnerTests {
    private static let stages = HostStages(
        profile: ["boot": [["commands": ["profile boot"]]], "reconcile": [["commands": ["profile reconcile"]]]],
        userData: [
            "runcmd": ["user once"], "write_files": [["path": "/etc/motd", "content": "hello"]],
            "stages": ["boot": [["commands": ["user boot"]]], "reconcile": [["commands": ["user reconcile"]]]],
        ])

    /// Returns the stages' commands that have run after the first `count`.
    private func ran(_ host: TestHost, since count: Int = 0) -> [String] {
        host.commands.lines.filter { $0 != "sync" }.dropFirst(count).map { $0.replacing("sh -c ", with: "") }
    }

    @Test("Boot stages run once per boot, cloud-init's own keys once per system, and reconcile stages every time")
    func oncePerBoot() async throws {
        let host = try TestHost()
        try await host.stages.run(Self.stages)
        let reconcile = ["profile reconcile", "user reconcile"]
        #expect(ran(host) == ["profile boot", "user once", "user boot"] + reconcile)
        #expect(host.files.texts["/etc/motd"] == "hello")
        try await host.stages.run(Self.stages)
        #expect(ran(host, since: 5) == reconcile)
        host.power.nextBoot()
        try await host.stages.run(Self.stages)
        #expect(ran(host, since: 7) == ["profile boot", "user boot"] + reconcile)
    }

    @Test("What cloud-init's keys have written is on the disk before the system counts as having them")
    func syncsBeforeWritingMarker() async throws {
        let files = Mutex<MemoryFiles?>(nil)
        let commands = RecordedCommands { command in
            if command.program == "sync" {
                let texts = files.withLock { $0?.texts } ?? [:]
                #expect(texts["/etc/motd"] == "hello" && texts[StageRunner.systemMarker] == nil)
            }
            return CommandResult(.exited(0))
        }
        let host = try TestHost(commands: commands)
        files.withLock { $0 = host.files }
        for _ in 0..<2 { try await host.stages.run(Self.stages, isFirst: true) }
        #expect(commands.lines.count { $0 == "sync" } == 1)
    }

    @Test("A rewritten system runs cloud-init's keys again, and so does a changed document")
    func oncePerSystem() async throws {
        let host = try TestHost()
        try await host.stages.run(Self.stages)
        host.power.nextBoot()
        try await host.files.remove(StageRunner.systemMarker)
        try await host.stages.run(Self.stages)
        #expect(ran(host, since: 5).contains("user once"))
        host.power.nextBoot()
        try await host.stages.run(HostStages(profile: nil, userData: ["runcmd": ["other"]]))
        #expect(ran(host, since: 10) == ["other"])
    }

    @Test("A host that joins a cluster runs its stages, even if others have run in the same boot")
    func rerunsStagesOnJoin() async throws {
        let host = try TestHost()
        try await host.stages.run(HostStages(profile: ["boot": [["commands": ["another cluster's"]]]]))
        try await host.stages.run(Self.stages, isFirst: true)
        #expect(ran(host, since: 1).prefix(3) == ["profile boot", "user once", "user boot"])
    }

    @Test("An invalid document is skipped, and the other one still runs")
    func invalidDocument() async throws {
        let host = try TestHost()
        var stages = Self.stages
        stages.profile = ["boot": "nonsense"]
        try await host.stages.run(stages)
        #expect(ran(host) == ["user once", "user boot", "user reconcile"])
        host.power.nextBoot()
        stages = Self.stages
        stages.userData = ["nonsense": 1]
        try await host.stages.run(stages)
        #expect(ran(host, since: 3) == ["profile boot", "profile reconcile"])
    }

    @Test("Documents that an earlier release accepted still run, without the stages that are refused now")
    func skipsUnknownStages() async throws {
        let host = try TestHost()
        var stages = Self.stages
        stages.profile?["after-install"] = [["commands": ["never"]]]
        stages.userData?["stages", "before-upgrade"] = [["commands": ["never"]]]
        try await host.stages.run(stages)
        #expect(ran(host) == ["profile boot", "user once", "user boot", "profile reconcile", "user reconcile"])
    }

    @Test("A failing step holds up neither the next one nor the host")
    func continuesAfterFailedStep() async throws {
        let commands = RecordedCommands { command in
            CommandResult(.exited(command.arguments.last == "profile boot" ? 1 : 0))
        }
        let host = try TestHost(commands: commands)
        try await host.stages.run(Self.stages)
        #expect(ran(host).count == 5)
    }

    @Test(
        "Boot stages that a shutdown of the agent interrupts run again at its next start",
        arguments: [("user once", 1), ("user once", 0), ("user boot", 1), ("user boot", 0)] as [(String, Int32)])
    func repeatsInterruptedStages(command: String, status: Int32) async throws {
        let commands = RecordedCommands {
            guard $0.arguments.last == command else { return CommandResult(.exited(0)) }
            withUnsafeCurrentTask { $0?.cancel() }
            return CommandResult(.exited(status))
        }
        let host = try TestHost(commands: commands)
        let stages = host.stages
        await #expect(throws: (any Error).self) {
            async let end: Void = stages.run(Self.stages)
            try await end
        }
        let restarted = try TestHost(files: host.files.texts)
        try await restarted.stages.run(Self.stages)
        #expect(ran(restarted).count == 5)
    }

    @Test("A step for an operating system whose pattern is invalid is skipped")
    func invalidPattern() async throws {
        let host = try TestHost(files: ["/etc/os-release": "NAME=\"Debian GNU/Linux\"\n"])
        let steps: JSONValue = [
            ["only_os": "*ian", "commands": ["invalid"]], ["only_os": "Debian.*", "commands": ["valid"]],
        ]
        try await host.stages.run(HostStages(profile: ["boot": steps]))
        #expect(ran(host) == ["valid"])
    }

    @Test("A host without stages runs nothing")
    func runsNothingWithoutStages() async throws {
        let host = try TestHost()
        try await host.stages.run(HostStages())
        #expect(ran(host) == [])
    }
}

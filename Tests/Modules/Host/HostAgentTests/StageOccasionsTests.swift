import CloudConfig
import CorbelAPI
import Effects
import HostAgent
import HostStateMachine
import TestSupport
import Testing

@testable import CloudConfigRunner

@Suite("When a host runs its stages")
struct StageOccasionsTests {
    /// A host that records the commands of its stages. Those that end in `fails` fail.
    private final class Host: Sendable {
        let ran: RecordedRestarts
        let files: MemoryFiles
        let inactiveSlot: RecordedCommands
        let stages: HostStages
        let occasions: StageOccasions

        init(own: JSONValue = [:]) throws {
            let ran = RecordedRestarts()
            let commands = RecordedCommands { command in
                let text = String(decoding: command.input, as: UTF8.self)
                if command.arguments.last?.hasPrefix("eval") == true { ran.add(text) }
                return CommandResult(.exited(text.hasSuffix("fails") ? 1 : 0))
            }
            let host = try TestHost(files: ["/var/lib/corbel/user-data.json": own.encodedText], commands: commands)
            self.ran = ran
            files = host.files
            inactiveSlot = host.inactiveSlot
            stages = HostStages(files: host.files, commands: commands, logger: host.logger)
            occasions = host.executor.stages
        }
    }

    /// Returns `stages` with one command under each key, which is the key after a prefix.
    private static func stages(_ prefix: String, _ keys: String...) -> JSONValue {
        var json: JSONValue = [:]
        for key in keys { json[key] = [["name": "one", "commands": [.string("\(prefix) \(key)")]]] }
        return json
    }

    @Test("A stage runs .before, itself and .after of all documents in turn; cloud-init's keys run once per system")
    func order() async throws {
        let host = try Host(own: ["stages": Self.stages("own", "boot", "boot.after")])
        let documents = StageDocuments(
            profile: Self.stages("profile", "boot.after", "boot", "fs"),
            userData: ["runcmd": ["once"], "stages": Self.stages("cluster", "boot.before", "boot")])
        try await host.stages.boot.adopt(documents)
        let once = "{ :\nonce\n} || exit\n"
        let all = [
            "cluster boot.before", "own boot", "profile boot", once, "cluster boot", "own boot.after",
            "profile boot.after",
        ]
        for _ in 1...2 { try await host.stages.runAsStarted(.boot) }
        try await host.files.remove(HostStages.appliedDirectory)
        try await host.stages.runAsStarted(.boot)
        #expect(host.ran.names == all + all.filter { $0 != once } + all)
    }

    @Test(
        "A failed step or an unreadable document ends its stage and fails the host's health, until the stage succeeds",
        arguments: [
            ([["name": "mount", "commands": ["it fails"]], ["commands": ["never"]]], "step \"mount\""),
            ("nonsense", "stages.fs"),
        ] as [(JSONValue, String)])
    func failure(steps: JSONValue, named: String) async throws {
        let host = try Host()
        try await host.stages.boot.adopt(StageDocuments(profile: ["fs": steps]))
        let failure = try #require(await #expect(throws: HostFailure.self) { try await host.stages.runAsStarted(.fs) })
        #expect(failure.kind == .stageFailed && failure.message.contains("profile") && failure.message.contains(named))
        #expect(try await host.stages.boot.health() == .failing(failure.message))
        #expect(!host.ran.names.contains("never"))
        try await host.stages.boot.adopt(StageDocuments())
        try await host.stages.runAsStarted(.fs)
        #expect(try await host.stages.boot.health() == .healthy)
    }

    @Test("cloud-init's keys run again if the agent's shutdown interrupts them", arguments: [0, 1] as [Int32])
    func interruption(status: Int32) async throws {
        let commands = RecordedCommands { _ in
            withUnsafeCurrentTask { $0?.cancel() }
            return CommandResult(.exited(status))
        }
        let host = try TestHost(commands: commands)
        let stages = HostStages(files: host.files, commands: commands, logger: host.logger)
        await #expect(throws: CancellationError.self) {
            async let end: Void = stages.run(.boot, userData: ["runcmd": ["once"]])
            try await end
        }
        #expect(try await !host.files.exists(HostStages.appliedDirectory))
    }

    @Test(
        "A joining host runs the install stages once, and reboots only for boot stages",
        arguments: [("rootfs", true), ("fs", true), ("network", true), ("boot", true), ("before-reset", false)])
    func join(stage: String, reboots: Bool) async throws {
        let host = try Host(own: ["stages": Self.stages("own", "after-install", "boot")])
        let documents = StageDocuments(profile: Self.stages("profile", stage, "after-install", "reconcile"))
        for _ in 1...2 { #expect(try await host.occasions.join(documents) == reboots) }
        #expect(host.ran.names == ["profile after-install"])
        try await host.stages.boot.adopt(host.stages.boot.documents(of: .a))
        #expect(try await host.occasions.join(documents) == false, "the boot has run them")
        try await host.stages.boot.record(.rootfs, failure: "it failed")
        await #expect(throws: HostFailure(.stageFailed, "it failed")) { try await host.occasions.join(documents) }
    }

    @Test("An upgrade gives the spare slot its stages, and a reset removes them even if one of its stages fails")
    func upgradeAndReset() async throws {
        let host = try Host()
        var profile = Self.stages("profile", "before-upgrade", "after-upgrade-chroot", "after-upgrade", "after-reset")
        profile["before-reset"] = [["commands": ["it fails"]]]
        let documents = StageDocuments(profile: profile)
        for occasion in [SlotOccasion.beforeUpgrade, .afterUpgrade] {
            try await host.occasions.run(occasion, of: documents)
        }
        #expect(host.inactiveSlot.lines == ["/usr/lib/corbel/stages enter after-upgrade-chroot"])
        #expect(try await host.stages.boot.documents(of: .b) == documents)
        #expect(try await host.files.entry(at: "/var/lib/corbel/boot/B/stages.json")?.mode == 0o600)
        try await host.occasions.reset(documents) { host.ran.add("reset") }
        #expect(
            host.ran.names == [
                "profile before-upgrade", "profile after-upgrade", "it fails", "reset", "profile after-reset",
            ])
        #expect(!host.files.texts.values.contains { $0.contains("profile") })
    }
}

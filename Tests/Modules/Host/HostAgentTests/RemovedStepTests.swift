import CloudConfig
import CorbelAPI
import Effects
import Logging
import TestSupport
import Testing

@testable import CloudConfigRunner

@Suite("Steps that leave the documents, with real programs")
struct RemovedStepTests {
    private let files = MemoryFiles([Originals.stores[0] + "/record": ""])
    private let logger = RecordedLog().logger

    private static let state = """
        list() { find /etc /root -path /etc/corbel -prune -o "$@"; }
        { list -printf '%p %y %m %U %l\\n'; list -type f -exec sha256sum {} +; } | sort
        """

    private func boot(_ system: ScratchSystem, _ userData: JSONValue) async throws {
        let stages = HostStages(files: files, commands: system, logger: logger)
        try await stages.boot.adopt(StageDocuments(userData: userData))
        for stage in [StageName.rootfs, .boot] { try await stages.runAsStarted(stage) }
    }

    private func writing(_ files: JSONValue) -> JSONValue { ["stages": ["boot": [["files": files]]]] }

    @Test("An undo that fails is recorded until a later one succeeds")
    func recordsFailure() async throws {
        try await files.makeDirectory("/run/corbel/stages", mode: 0o700)
        for status: Int32 in [1, 0] {
            let commands = RecordedCommands { _ in CommandResult(.exited(status)) }
            let reconciler = HostStages(files: files, commands: commands, logger: logger).reconciler
            try await reconciler.reconcile([.boot], with: [])
            #expect(try await files.exists(reconciler.failurePath) == (status != 0))
        }
    }

    @Test("A file with the keys of Secrets stays")
    func keepsEncryptionKeys() async throws {
        try await ScratchSystem.with { system in
            let keys = writing([["path": "/root/keys", "content": "kind: EncryptionConfiguration"]])
            for document in [keys, [:]] { try await boot(system, document) }
            #expect(try await system.shell("cat /root/keys").contains("Encryption"))
        }
    }

    @Test(
        "An update writes an edited file of Kubernetes before the boot, unless a command completes it",
        arguments: [("a", "true", "ba"), ("completed", "true", "completeda"), ("a", "sed -i s/b/c/ /root/*", "aa")])
    func writesEditedFiles(present: String, command: String, expected: String) async throws {
        func document(_ content: JSONValue) -> JSONValue {
            let files: JSONValue = [
                ["path": "/root/patch", "content": content], ["path": "/root/other", "content": "a"],
            ]
            return ["stages": ["boot": [["files": files, "commands": [.string(command)]]]]]
        }
        try await ScratchSystem.with { system in
            try await boot(system, document("a"))
            try await system.shell("printf \(present) > /root/patch")
            try await files.makeDirectory("/root", mode: 0o700)
            try await files.writeDurably("/root/patch", Array(present.utf8), mode: 0o600)
            let stages = HostStages(files: files, commands: system, logger: logger)
            // The last is the rollback.
            for (content, expected) in [("a", present + "a"), ("b", expected), ("a", present + "a")] {
                let sources = StageDocuments(userData: document(.string(content))).sources
                try await stages.writeFiles(from: sources) { $0 == "/root/patch" }
                let found = try await system.shell("cat /root/patch /root/other")
                #expect(found == expected)
            }
        }
    }

    @Test("A host without the steps equals one that never had them")
    func leavesNoTrace() async throws {
        let unit = "[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=till.target\n"
        let step: JSONValue = [
            "directories": [["path": "/etc/till/a b/"], ["path": "/etc/systemd", "permissions": 0o700]],
            "files": [
                ["path": "/etc/till/a b/c/d"], ["path": "/root/old", "content": "new"], ["path": "/root/link"],
                ["path": "/etc/hosts", "append": true, "content": "192.0.2.1 till\n"],
                ["path": "/etc/systemd/system/till.service", "content": .string(unit)],
            ],
            "dns": ["nameservers": ["192.0.2.1"]], "hostname": "till", "environment": ["A": "1"],
            "timesyncd": ["NTP": "192.0.2.1"],
            "systemctl": ["enable": ["till"], "disable": ["old"], "mask": ["x"], "overrides": [["service": "till"]]],
        ]
        let all: JSONValue = [
            "stages": ["boot": [step]], "ssh_pwauth": false, "mounts": [["/dev/none", "/root/a/b", "ext4", "noauto"]],
        ]
        try await ScratchSystem.with { system in
            try await system.shell("cd /root; echo old > old; chmod 600 old; ln -s missing link")
            try await system.shell("echo '\(unit)' > /etc/systemd/system/old.service; systemctl enable old")
            let before = try await system.shell(Self.state).split(separator: "\n")
            for document in [all, all, [:]] { try await boot(system, document) }
            let after = try await system.shell(Self.state).split(separator: "\n")
            let differences = Set(before).symmetricDifference(after)
            #expect(differences == [])
        }
    }

    @Test("What others have written stays, and so do the lines of the remaining steps")
    func keepsTheRest() async throws {
        let kept: JSONValue = ["path": "/root/shared", "append": true, "content": "kept\n"]
        let all = writing([
            ["path": "/root/shared", "append": true, "content": "gone\n"], kept, ["path": "/root/changed"],
            ["path": "/root/edited", "append": true, "content": "a\n"], ["path": "/root/data/file"],
            ["path": "/root/unknown", "content": "unknown\n"],
        ])
        try await ScratchSystem.with { system in
            try await system.shell("echo unknown > /root/unknown")
            try await boot(system, all)
            try await system.shell("echo b >> /root/edited")
            try await boot(system, all)
            try await system.shell("echo changed > /root/changed; echo data > /root/data/other")
            try await boot(system, writing([kept]))
            let state = try await system.shell("cd /root; cat shared changed edited unknown; ls data")
            #expect(state == "kept\nchanged\na\nb\nunknown\nother\n")
        }
    }

    @Test("A rollback brings back the files of a stage that does not run again")
    func rollsBack() async throws {
        let document: JSONValue = ["stages": ["after-install": [["files": [["path": "/root/tool"]]]]]]
        try await ScratchSystem.with { system in
            let stages = HostStages(files: files, commands: system, logger: logger)
            try await stages.run(.afterInstall, from: StageDocuments(userData: document).sources)
            for (next, expected) in [(document, "tool\n"), ([:], ""), (document, "tool\n"), ([:], "")] {
                try await boot(system, next)
                let names = try await system.shell("ls /root")
                #expect(names == expected)
            }
        }
    }

    @Test("A kernel parameter of reconcile gets its value back without a boot")
    func restoresKernelParameters() async throws {
        let plan = try StagePlan.parse(["stages": ["reconcile": [["sysctl": ["kernel.domainname": "till"]]]]])
        let action = try #require(plan.steps(for: .reconcile).first?.actions.first)
        let paths = try #require(action.change).paths
        // The parameter belongs to a namespace that lasts for one command. `end` is left out, as after a crash.
        let script = """
            cat /proc/sys/kernel/domainname > /run/before
            sh -c "$1" sh id replace \(paths.joined(separator: " ")); sh -c "$2"; cat /proc/sys/kernel/domainname
            sh -c "$3" | sed -n 's/ id$//p' | xargs -n 1 sh -c "$4" sh
            cmp /run/before /proc/sys/kernel/domainname; ls /run/sysctl.d
            """
        let parts = [
            Originals.begin("", .replace, []), action, Originals.inventory, Originals.restore("", removed: []),
        ]
        try await ScratchSystem.with { system in
            let arguments = ["-ec", script, "sh"] + parts.map { $0.arguments[1] }
            let result = try await system.run(Command("sh", arguments, input: action.input.expanded()))
            #expect(String(decoding: result.output, as: UTF8.self) == "till\nrestored\nrestored\n")
        }
    }
}

import CloudConfig
import CorbelAPI
import Effects
import HostStateMachine
import Logging
import TestSupport
import Testing

@testable import CloudConfigRunner

@Suite("The steps of cloud-config documents, with real programs")
struct CloudConfigStepTests {
    private let files = MemoryFiles([:])
    private let logger = RecordedLog().logger

    private static func key(_ letter: String) -> String {
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + String(repeating: "A", count: 42) + letter
    }

    private func run(_ steps: JSONValue, on commands: any CommandRunner) async throws {
        let plan = try StagePlan.parse(["stages": ["boot": steps]])
        try await StageRunner(files: files, commands: commands, logger: logger).run(.boot, of: plan)
    }

    @Test("Files and settings are as written, also after a second run")
    func writesFiles() async throws {
        let step: JSONValue = [
            "directories": [["path": "/etc/till", "permissions": 0o750, "owner": 12, "group": 34]],
            "files": [
                ["path": "/etc/till/a/id", "permissions": 0o640, "group": 34, "content": "{{ trunc 4 .MachineID }}\n"],
                ["path": "/etc/till/log", "append": true, "content": "new\n"],
                ["path": "/etc/till/zip", "encoding": "gz+b64", "content": "H4sIAAAAAAAAA6vKLOACAKP/Kq0EAAAA"],
            ],
            "hostname": "till-{{ trunc 2 .MachineID }}", "environment_file": "/etc/till/env",
            "environment": ["A": "it's $1"],
        ]
        try await ScratchSystem.with { system in
            try await system.shell("echo abcdef > /etc/machine-id; mkdir /etc/till")
            try await system.shell("cd /etc/till; echo old > log; printf 'A=1\\nB=2' > env")
            for _ in 0..<2 { try await run([step], on: system) }
            let state = try await system.shell(
                "cd /etc/till; stat -c '%a %u:%g' . a/id; cat a/id log zip env /etc/hostname")
            #expect(state == "750 12:34\n640 0:34\nabcd\nold\nnew\nzip\nB=2\nA=\"it's \\$1\"\ntill-ab\n")
        }
    }

    @Test("A step runs if all its conditions hold, and the first failure of a required one ends the stage")
    func conditionsAndFailures() async throws {
        let steps: JSONValue = [
            [
                "if": "[ ! -e /run/log ]", "only_arch": "^(amd|arm)64$",
                "commands": ["echo 1 > /run/log", "echo 2 >> /run/log"],
            ],
            ["if_files": ["all": ["/etc", "/missing"]], "commands": ["echo all >> /run/log"]],
            ["if_files": ["any": ["/missing", "/etc"], "none": ["/missing"]], "commands": ["echo 3 >> /run/log"]],
            ["only_service_manager": "openrc", "commands": ["echo openrc >> /run/log"]],
            ["optional": true, "commands": ["false", "echo skipped >> /run/log"]],
            ["name": "check", "commands": ["echo broken >&2; false"]], ["commands": ["echo late >> /run/log"]],
        ]
        try await ScratchSystem.with { system in
            let failure = await #expect(throws: HostFailure.self) { try await run(steps, on: system) }
            let expected = #"stage boot, step "check": stages.boot[5].commands[0] ended with exit status 1: broken"#
            #expect(failure?.message == expected)
            let log = try await system.shell("cat /run/log")
            #expect(log == "1\n2\n3\n")
        }
    }

    @Test("Secrets of user data are in no argument and no error, and a chroot stage knows that it is one")
    func keepsSecrets() async throws {
        let step: JSONValue = [
            "downloads": [["path": "/etc/a", "url": "https://example.com/hush"]], "environment": ["A": "hush"],
            "files": [["path": "/etc/b", "content": "hush"]], "users": ["ops": ["passwd": "hush"]],
        ]
        let plan = try UserData(["stages": ["after-install-chroot": [step, ["commands": ["login hush"]]]]]).perBoot
        let commands = RecordedCommands { command in
            #expect(command.environment[StageAction.chrootVariable] != nil)
            return CommandResult(.exited(command.input == Array("login hush".utf8) ? 1 : 0), errorOutput: command.input)
        }
        try await files.makeDirectory("/var/log", mode: 0o755)
        let runner = StageRunner(files: files, commands: commands, logger: logger)
        let failure = await #expect(throws: HostFailure.self) {
            try await runner.run(.afterInstallChroot, of: plan)
        }
        #expect(commands.lines.allSatisfy { $0.hasPrefix("sh -c ") && !$0.contains("hush") })
        #expect(failure?.message.contains("hush") == false)
        #expect(files.texts[StageRunner.failureLog] == "login hush")
    }

    @Test("What leaves the documents loses its access, and what a person has added stays")
    func reconcilesAccess() async throws {
        let (first, second) = (Self.key("B"), Self.key("C"))
        let ada: JSONValue = [
            "name": "till-ada", "passwd": "$6$salt$hash", "groups": "tills", "sudo": "ALL=(ALL) ALL",
            "ssh_authorized_keys": [.string(first)],
        ]
        try await ScratchSystem.with { system in
            func reconcile(users: JSONValue, keys: [String]) async throws -> String {
                let plans = try UserData(["users": users]).plans + [StagePlan(administratorKeys: keys)]
                try await AccessReconciler(files: files, commands: system, logger: logger).reconcile(plans)
                return try await system.shell(
                    "cat /root/.ssh/authorized_keys /home/*/.ssh/* /etc/sudoers.d/corbel-*; id -nG till-ada; "
                        + "getent shadow till-ada | cut -d : -f 2")
            }
            try await system.shell("mkdir /root/.ssh; printf 'by hand' > /root/.ssh/authorized_keys")
            let (one, two) = ("\(first) corbel-managed\n", "\(second) corbel-managed\n")
            for _ in 0..<2 {
                let state = try await reconcile(users: [ada], keys: [first, second])
                #expect(state == "by hand\n\(one)\(two)\(one)till-ada ALL=(ALL) ALL\ntill-ada tills\n$6$salt$hash\n")
            }
            let reduced = try await reconcile(users: ["till-ada"], keys: [second])
            #expect(reduced == "by hand\n\(two)till-ada\n*\n")
            let replaced = try await reconcile(users: ["till-bob"], keys: [])
            #expect(replaced == "by hand\n")
            _ = try await reconcile(users: ["till-bob", ada], keys: [])
            let owners = try await system.shell("stat -c %U /home/*")
            #expect(owners == "till-ada\ntill-bob\n", "a home does not pass to another user")
        }
    }
}

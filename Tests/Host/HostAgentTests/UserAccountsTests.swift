import Effects
import EffectsLinux
import HostStateMachine
import TestSupport
import Testing

@testable import HostAgent

@Suite("Users of a host")
struct UserAccountsTests {
    /// Creates a host with the user `ops`, whose home is outside `/home`.
    private func host(files: [String: String] = [:]) throws -> TestHost {
        let commands = RecordedCommands { command in
            let output = command.program == "getent" ? "ops:x:1000:1000:Operations,,,:/srv/ops:/bin/sh\n" : ""
            return CommandResult(.exited(0), output: Array(output.utf8))
        }
        return try TestHost(files: files, commands: commands)
    }

    private static let addition = "runuser -u ops -- sh -c \(UserAccounts.addKeysScript) sh /srv/ops"

    @Test("The user adds the keys, in their home, wherever that is")
    func addsKeysAsUser() async throws {
        let host = try host(files: ["/srv/ops/.profile": ""])
        try await UserAccounts(effects: host.effects).authorize(["one"], for: "ops")
        #expect(host.commands.lines == ["getent passwd ops", Self.addition])
        #expect(host.files.texts == ["/srv/ops/.profile": ""], "root writes nothing where the user can place links")
    }

    @Test("A home that is created for the keys belongs to the user")
    func createsHomeOwnedByUser() async throws {
        let host = try host()
        try await UserAccounts(effects: host.effects).authorize(["one"], for: "ops")
        #expect(host.commands.lines == ["getent passwd ops", "chown ops: /srv/ops", Self.addition])
    }

    @Test(
        "Only missing keys are added, each in its own line",
        arguments: [
            (nil, ["one two"], "one two\n"), ("a\nb", ["-e", "b"], "a\nb\n-e\n"),
            ("one two\n", ["one", "one two\n", "three\n\nfour"], "one two\none\nthree\nfour\n"),
        ] as [(String?, [String], String)])
    func missingKeys(present: String?, keys: [String], expected: String) async throws {
        try await ScratchDirectory.with { home in
            let (files, path) = (LinuxFiles(), home + "/.ssh/authorized_keys")
            if let present {
                try await files.makeDirectory(home + "/.ssh", mode: 0o700)
                try await files.writeDurably(path, Array(present.utf8), mode: 0o600)
            }
            var effects = try TestHost().effects
            effects.files = files
            effects.commands = OneUser(home: home)
            try await UserAccounts(effects: effects).authorize(keys, for: "ops")
            #expect(String(decoding: try await files.read(path, limit: 4096), as: UTF8.self) == expected)
        }
    }
}

/// A machine whose user `ops` is the one who runs the tests.
private struct OneUser: CommandRunner {
    let home: String

    func run(_ command: Command) async throws -> CommandResult {
        if command.program == "getent" {
            return CommandResult(.exited(0), output: Array("ops:x:1000:1000::\(home):/bin/sh\n".utf8))
        }
        #expect([command.program] + command.arguments.prefix(4) == ["runuser", "-u", "ops", "--", "sh"])
        return try await SubprocessRunner().run(
            Command("sh", Array(command.arguments.dropFirst(4)), input: command.input))
    }
}

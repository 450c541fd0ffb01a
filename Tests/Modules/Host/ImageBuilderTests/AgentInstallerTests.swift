import CorbelAPI
import Effects
import EffectsLinux
import TestSupport
import Testing

@testable import ImageBuilder

@Suite("Agent mode")
struct AgentInstallerTests {
    /// Runs only the programs that copy files. The others would change this machine.
    private struct FileCommands: CommandRunner {
        func run(_ command: Command) async throws -> CommandResult {
            let isHarmless = ["cp", "install", "ln"].contains(command.program)
            return try await SubprocessRunner().run(isHarmless ? command : Command("true"))
        }
    }

    @Test("A refusal changes no file, and a removal after an upgrade restores all of them")
    func installsAndRemoves() async throws {
        try await ScratchDirectory.with { root in
            let tools = RequiredTools(commands: SubprocessRunner())
            let tree = RootTree(directory: root, files: LinuxFiles(), tools: tools)
            let installer = AgentInstaller(root: root, files: LinuxFiles(), commands: FileCommands()) { _ in }
            let script = "find . -type d -print -o -printf '%p %s\\n' | sort"
            let listing = Command("sh", ["-c", script], workingDirectory: root)
            func install(at path: String?, _ userData: JSONValue?) async -> String? {
                try? await installer.install("/bin/true", at: path, userData: userData, trustedKeys: [])
            }
            let userData: JSONValue = ["corbel": ["name": "till"]]
            for path in ["/run/systemd/system", "/var/lib"] { try await tree.makeDirectory(path) }
            #expect(await install(at: nil, userData) == nil)
            for part in SystemRequirement.agentMode.flatMap(\.parts) {
                let directory = part.hasSuffix(".service") ? "/usr/lib/systemd/system" : "/usr/bin"
                try await tree.write(SystemFile("\(directory)/\(part)", [], mode: 0o755))
            }
            for path in ["/etc/containerd/config.toml", "/etc/fstab", "/srv/data/mine", "/usr/lib/cni/bridge"] {
                try await tree.write("own", to: path)
            }
            let before = try await tools.run(listing)
            #expect(await install(at: "/srv", userData) == nil)
            #expect(try await tools.run(listing) == before)

            #expect(await install(at: "/srv/edge", userData) == "/srv/edge")
            #expect(await install(at: nil, nil) == "/srv/edge")
            #expect(try await tree.text(of: "/etc/containerd/config.toml") != "own")
            #expect(try await tree.text(of: "/etc/fstab") == "own")
            try await tree.write("{}", to: "/srv/edge/data/settings.json")
            await #expect(throws: EffectError.self) { try await installer.remove() }
            try await tree.remove("/srv/edge/data/settings.json")
            try await installer.remove()
            #expect(try await tools.run(listing) == before)
        }
    }
}

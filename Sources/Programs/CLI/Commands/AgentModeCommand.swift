import ArgumentParser
import CloudConfig
import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import ImageBuilder
import PKI
import Reports

/// `corbel agent`: agent mode on this machine.
struct AgentModeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agent", abstract: "Make this machine a host that keeps its own operating system.",
        subcommands: [Install.self, Remove.self])

    struct Install: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Install the agent on this machine, or upgrade it.",
            discussion: """
                The machine needs systemd and containerd, whose configuration is replaced.

                  corbel agent install --user-data hub.yaml --path /srv/corbel
                """)

        @Option(
            help: ArgumentHelp("The cloud-config of a new host, or - for standard input.", valueName: "file"),
            completion: .file())
        var userData: String?

        @Option(
            help: ArgumentHelp(
                "Where to keep the agent, its data and Kubernetes. (default: \(AgentMode.defaultPath))",
                valueName: "directory"), completion: .directory)
        var path: String?

        @Option(
            name: .customLong("trusted-key"),
            help: ArgumentHelp("A public key that may sign images. May be repeated.", valueName: "file"),
            completion: .file())
        var trustedKeys: [String] = []

        @Option(
            help: ArgumentHelp("The agent. (default: corbel-agent beside this program)", valueName: "file"),
            completion: .file())
        var agent: String?

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func validate() throws {
            guard let path, !path.hasPrefix("/") || path.hasSuffix("/") else { return }
            throw ValidationError("--path: \"\(path)\" must start with a slash, and must not end in one")
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let installer = try context.agentInstaller()
            let document = try await self.document(in: context)
            var keys: [SignatureVerifier] = []
            for file in trustedKeys {
                keys.append(try await context.key(file, kind: "public") { try SignatureVerifier(pem: $0) })
            }
            let program = try agent.map { context.absolute($0) } ?? ImageCommand.Build.neighbouringAgent()
            let installed = try await installer.install(program, at: path, userData: document, trustedKeys: keys)
            let text = "the agent is installed in \(installed); `journalctl -u corbel-agent` shows what it does\n"
            context.terminal.writeResult(output.render(["path": .string(installed)], text: text))
            return 0
        }

        private func document(in context: CommandContext) async throws -> JSONValue? {
            guard let userData else { return nil }
            let document = try await context.userData(userData)
            guard try !HostUserData(document).registration.isLocal else {
                throw UserFacingError(
                    "corbel.managementMode: local needs one of Corbel's OS images",
                    hint: "name a hub in corbel.hub instead")
            }
            let stages = [StageName.beforeInstall, .afterInstallChroot, .afterInstall].flatMap(\.keys)
            let unused: [[String]] = [["install"]] + stages.map { ["stages", $0] }
            for key in unused where document[path: key] != nil {
                context.progress.event("warning: \(key.joined(separator: ".")): has no effect in agent mode")
            }
            return document
        }
    }

    struct Remove: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove the agent and its data from this machine, which must be in no cluster.",
            discussion: "The files that the installation has replaced are restored.\n\n  corbel agent remove")

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func run(in context: CommandContext) async throws -> Int32 {
            let installer = try context.agentInstaller()
            let exists = try await installer.installedPath() != nil
            try await installer.remove()
            let text = exists ? "the agent is removed; delete its EdgeHost at the hub\n" : "no agent is installed\n"
            context.terminal.writeResult(output.render(["removed": .bool(exists)], text: text))
            return 0
        }
    }
}

extension CommandContext {
    fileprivate func agentInstaller() throws -> AgentInstaller {
        guard geteuid() == 0 else {
            throw UserFacingError("only root can change this machine's services", hint: "run this command as root")
        }
        return AgentInstaller(files: files, commands: SubprocessRunner()) { [progress] in progress.event($0) }
    }
}

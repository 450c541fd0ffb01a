import ArgumentParser
import CloudConfig
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import HostRegistration
import KubeClient
import OCI
import Operations
import PKI
import Planning
import RegistryClient
import Reports
import ResourceClient
import Revisions

/// `corbel installer`.
struct InstallerCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "installer", abstract: "Download an ISO that installs hosts and registers them with this hub.",
        discussion: """
            `corbel init` stores the first installer in a project, and `corbel image iso --push` stores others.
              corbel installer download --out shop-1.iso
            """, subcommands: [Download.self, List.self])

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the installers of a project.", discussion: "  corbel installer list")

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let all = try await context.connected(options) { try await $0.registry.installers(of: $0.namespace) }
            let table = TextTable(["Name", "Size"], all.map { [$0.name, ByteCount.text($0.file.size)] })
            let json: [JSONValue] = all.map { ["name": .string($0.name), "bytes": .integer($0.file.size)] }
            context.terminal.writeResult(options.output.render(["installers": .array(json)], text: table.text))
            return 0
        }
    }

    struct Download: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Write an installer that has the hub's address, its CA and a new registration token.",
            discussion: """
                One ISO installs any number of machines, as a CD or written to a USB stick. Keep the ISO private: \
                until its token expires, anyone who has the ISO can register hosts.
                  corbel installer download --out shop-1.iso
                  corbel installer download --out shop-1.iso --login ada
                For one machine with a static address:
                  corbel installer download --out till.iso --interface eno1 \\
                    --address 192.0.2.11/24 --gateway 192.0.2.1 --nameserver 192.0.2.1
                """)

        @OptionGroup var options: GlobalOptions

        @Option(help: ArgumentHelp("The file to write, which must not exist.", valueName: "file"), completion: .file())
        var out: String

        @Option(help: ArgumentHelp("The stored installer. (default: the newest)", valueName: "name"))
        var installer: String?

        @Option(
            name: .customLong("hub-url"),
            help: ArgumentHelp("The hub's URL, as hosts reach it. (default: that of the kubeconfig)", valueName: "url"))
        var hubURL: String?

        @OptionGroup(title: "Registration token") var token: TokenOptions
        @OptionGroup(title: "Site") var site: SiteOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let path = context.absolute(out)
            guard try await !context.files.exists(path) else {
                throw UserFacingError("\(out) exists already", hint: "name a new file, or remove this one first")
            }
            let settings = try await site.userData(in: context)
            try await context.connected(options) { connection in
                let (project, stored) = (connection.namespace, try await chosen(at: connection))
                let secret = RegistrationSecret(from: context.random)
                let hub: JSONValue = [
                    "url": .string(try await url(of: connection)), "ca": .string(try await connection.hubCA()),
                    "token": .string(secret.text),
                ]
                let userData = HostUserData.merging(
                    settings, over: ["corbel": ["project": .string(project), "hub": hub]])
                let problems = HostUserData.check(userData).problems.map(\.description)
                guard problems.isEmpty else {
                    throw UserFacingError(
                        "the site's settings are invalid", problems: problems, hint: "correct the options")
                }
                let stream = try await stored.stream(
                    userData: userData, trustedKeys: try await connection.client.imageKeys(of: project),
                    from: connection.registry, project: project)
                let expiry = try await token.create(secret, lasting: .seconds(30 * 86_400), at: connection, context)
                do {
                    try await write(stream, of: stored.file.size, to: path, context)
                } catch {
                    _ = try? await connection.client.delete(RegistrationToken.key(namespace: project, name: secret.id))
                    throw error
                }
                context.progress.event(
                    "machines that boot \(out) can register until \(expiry.rfc3339); to end that earlier, run "
                        + "`corbel token revoke \(secret.id) -n \(project)`")
                let json: JSONValue = [
                    "file": .string(out), "token": .string(secret.id), "expires": .string(expiry.rfc3339),
                ]
                context.terminal.writeResult(options.output.render(json, text: out + "\n"))
            }
            return 0
        }

        private func chosen(at connection: Connection) async throws -> StoredInstaller {
            let all = try await connection.registry.installers(of: connection.namespace)
            if let found = all.first(where: { installer == nil || $0.name == installer }) { return found }
            throw UserFacingError(
                "the project \(connection.namespace) has no installer" + (installer.map { " \($0)" } ?? ""),
                hint: all.isEmpty ? "`corbel init` creates one" : "it has \(all.map(\.name).joined(separator: ", "))")
        }

        private func url(of connection: Connection) async throws -> String {
            let url = hubURL ?? connection.server
            // The check of the user data reports a URL that is not one.
            guard let host = ServerURL(url)?.host.lowercased() else { return url }
            func isRemote(_ name: String) -> Bool {
                !["localhost", "::1", "0.0.0.0", "::"].contains(name) && !name.hasPrefix("127.")
            }
            guard isRemote(host) else {
                throw UserFacingError(
                    "hosts cannot reach the hub at \(url)",
                    hint:
                        "start the hub with --listen 0.0.0.0:7443 --tls-san NAME, and pass --hub-url https://NAME:7443")
            }
            let names = try await connection.client.document(CAHandler.path + "?names=1")["names"]?.stringList ?? []
            let wildcard = "*" + String(host.drop { $0 != "." })
            guard names.contains(where: { [host, wildcard].contains($0.lowercased()) }) else {
                let others = Set(names.filter(isRemote)).sorted().joined(separator: " or ")
                throw UserFacingError(
                    "hosts would not trust the hub as \(host), because that name is not in the hub's certificate",
                    hint: "restart the hub with `--tls-san \(host)`"
                        + (others.isEmpty ? "" : ", or use \(others) in --hub-url"))
            }
            return url
        }

        /// The file appears only when it is complete, and only its owner can read it.
        private func write(
            _ stream: ByteStream, of size: Int64, to path: String, _ context: CommandContext
        ) async throws {
            let (partial, files) = (path + ".partial", context.files)
            var written: Int64 = 0
            do {
                try await files.writeDurably(partial, [], mode: 0o600)
                for try await chunk in stream {
                    try await files.appendLazily(partial, chunk, mode: 0o600)
                    written += Int64(chunk.count)
                    context.progress.status("downloading the installer: \(written * 100 / max(size, 1))%")
                }
                guard written == size else { throw UserFacingError("the download was interrupted", hint: "try again") }
                try await files.append(partial, [], mode: 0o600)
                try await files.rename(partial, to: path)
            } catch {
                try? await files.remove(partial)
                throw error
            }
        }
    }
}

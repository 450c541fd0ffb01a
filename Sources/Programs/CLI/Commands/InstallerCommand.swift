import ArgumentParser
import Bundles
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
            """, subcommands: [Download.self, List.self, Sign.self])

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the installers of a project.", discussion: "  corbel installer list")

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let all = try await context.connected(options) { try await $0.trustedInstallers(context) }
            let table = TextTable(["Name", "Size"], all.map { [$0.name, ByteCount.text($0.file.size)] })
            let json: [JSONValue] = all.map { ["name": .string($0.name), "bytes": .integer($0.file.size)] }
            context.terminal.writeResult(options.output.render(["installers": .array(json)], text: table.text))
            return 0
        }
    }

    struct Sign: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Sign a stored installer, such as one of Corbel 0.1.0.",
            discussion: """
                A project uses only the installers that one of its image keys has signed. Any editor can store an \
                installer, so sign only one that you have made: compare its digest with that of your own ISO.

                  corbel installer sign installer-0.1.0 --digest sha256:9f86d081…
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The installer.")
        var name: String

        @Option(help: "The SHA-256 digest that its ISO must have.")
        var digest: String?

        @Option(
            help: ArgumentHelp("The private key. (default: that of `corbel init`)", valueName: "file"),
            completion: .file())
        var key: String?

        func run(in context: CommandContext) async throws -> Int32 {
            guard let signer = try await context.signer(key) else {
                throw UserFacingError("there is no signing key", hint: "pass one with --key")
            }
            try await context.connected(options) { connection in
                _ = try await connection.imageKeys(including: signer)
                guard let stored = try await connection.registry.installer(name, of: connection.namespace) else {
                    throw UserFacingError("the project \(connection.namespace) has no installer \(name)")
                }
                guard [stored.file.digest.description, stored.file.digest.hexadecimal].contains(digest) else {
                    throw UserFacingError(
                        "\(name) has the digest \(stored.file.digest)",
                        hint: "if that is the ISO that you have made, pass it with --digest")
                }
                _ = try await context.withMirror(of: connection) { try await $0.tag(stored, signedBy: signer) }
            }
            context.terminal.writeResult(options.output.render(["signed": .string(name)], text: "\(name) signed\n"))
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
                  corbel installer download --out shop-1.iso --login ada --encrypt

                For the machines of a cluster that is declared already:

                  corbel installer download --out shop-1.iso --cluster shop-1
                For one machine with a static address:
                  corbel installer download --out till.iso --interface eno1 \\
                    --address 192.0.2.11/24 --gateway 192.0.2.1 --nameserver 192.0.2.1
                """)

        @OptionGroup var options: GlobalOptions

        @Option(help: ArgumentHelp("The file to write, which must not exist.", valueName: "file"), completion: .file())
        var out: String

        @OptionGroup var source: InstallerOptions
        @OptionGroup(title: "Registration token") var token: TokenOptions
        @OptionGroup(title: "Site") var site: SiteOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let path = context.absolute(out)
            guard try await !context.files.exists(path) else {
                throw UserFacingError("\(out) exists already", hint: "name a new file, or remove this one first")
            }
            let settings = try await site.userData(in: context)
            try await context.connected(options) { connection in
                let (project, stored) = (connection.namespace, try await source.chosen(at: connection, context))
                let secret = RegistrationSecret(from: context.random)
                let userData = try await source.userData(settings, token: secret, at: connection)
                let stream = try await stored.stream(
                    userData: userData, trustedKeys: try await connection.client.imageKeys(of: project),
                    from: connection.registry, project: project)
                var token = token
                if let name = userData["corbel", "name"]?.stringValue, token.hosts.isEmpty, token.cluster == nil {
                    token.hosts = [name]
                }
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

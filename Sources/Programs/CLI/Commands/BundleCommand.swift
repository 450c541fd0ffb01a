import Administration
import ArgumentParser
import Bundles
import CorbelAPI
import Effects
import KubeClient
import Operations
import PKI
import Planning
import Reports
import Revisions

/// `corbel bundle`: signed files that carry profiles to hubs without internet access.
struct BundleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bundle", abstract: "Carry profiles with their packs and images to a hub without internet access.",
        discussion: """
            A bundle is an OCI layout in a tar archive, signed with an Ed25519 key:

              openssl genpkey -algorithm ed25519 -out bundle.key
              openssl pkey -in bundle.key -pubout -out bundle.pub
              corbel bundle create edge-1.tar --profile infra:1.0.0 --key bundle.key
              corbel bundle push edge-1.tar --public-key bundle.pub
            """,
        subcommands: [Create.self, Inspect.self, Push.self])

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Write a signed file with everything that profiles need.",
            discussion: """
                The file has the profiles, their packs and charts, the OS image, and the container images of the \
                rendered layers and of Kubernetes, with their signatures. Images come from the hub, or else from \
                their own registries. It has no clusters and no Secrets.

                  corbel bundle create 1.tar --profile infra --profile shop --key bundle.key
                  corbel bundle create 2.tar --cluster shop-1 --since 1.tar --key bundle.key
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The file to write, which must not exist.", completion: .file())
        var file: String

        @Option(
            name: .customLong("profile"),
            help: ArgumentHelp(
                "A profile. May be repeated; add-on profiles need an infra profile.", valueName: "name[:version]"))
        var profiles: [String] = []

        @Option(
            name: .customLong("cluster"),
            help: "A cluster whose profiles to add, with the images that its variables select. May be repeated.")
        var clusters: [String] = []

        @Option(
            name: .customLong("installer"),
            help: ArgumentHelp("An installer of the project, as `corbel installer list` names it.", valueName: "name"))
        var installers: [String] = []

        @Option(
            help: ArgumentHelp("The Ed25519 private key, as PEM. (default: that of `corbel init`)", valueName: "file"),
            completion: .file())
        var key: String?

        @Option(
            help: ArgumentHelp("Also write the public key that verifies the bundle.", valueName: "file"),
            completion: .file())
        var writePublicKey: String?

        @Option(
            help: ArgumentHelp("An earlier bundle whose blobs to leave out.", valueName: "file"), completion: .file())
        var since: String?

        @Option(
            help: ArgumentHelp(
                "Add the steps for clusters that still run this version of Kubernetes, such as 1.33.",
                valueName: "version"),
            transform: SeriesArgument.init)
        var kubernetesFrom: SeriesArgument?

        @Flag(help: "Add the list of releases and the scanner's database, as `corbel scan` has last stored them.")
        var advisories = false

        @Option(name: .customLong("platform"), help: "A platform of the hosts. May be repeated.")
        var platforms = [ImageCommand.defaultPlatform]

        func validate() throws {
            guard !(profiles + clusters).isEmpty || advisories else {
                throw ValidationError("pass --profile, --cluster or --advisories")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            for case let name? in [file, writePublicKey] where try await context.files.exists(context.absolute(name)) {
                throw UserFacingError("\(name) exists already", hint: "name a new file, or remove this one first")
            }
            guard let signer = try await context.signer(key) else {
                throw UserFacingError(
                    "there is no key to sign the bundle with",
                    hint: "pass --key; `openssl genpkey -algorithm ed25519 -out FILE` creates one")
            }
            let base = if let since { try await context.bundle(since, publicKey: nil) } else { AirGapBundle?.none }
            try await context.connected(options) { connection in
                var request = BundleRequest(
                    profiles: profiles, clusters: clusters, platforms: platforms, namespace: connection.namespace)
                request.oldestMinor = kubernetesFrom?.minor
                context.progress.event("rendering the profiles")
                let client = try await connection.discovering().client
                let (contents, revisions) = try await request.resolve(with: client, planning: connection.planning) {
                    context.progress.event("warning: \($0)")
                }
                try await context.withMirror(of: connection) { mirror in
                    let upstream = context.upstreamRegistries(hub: connection)
                    var images = try await request.images(of: revisions, in: mirror, upstream: upstream) {
                        context.progress.status("looking up \($0)")
                    } unavailable: {
                        context.progress.event($0)
                    }
                    for name in installers { images.append(try await mirror.installer(name)) }
                    if advisories { images.append(try await mirror.advisories()) }
                    try await BundleWriter(mirror: mirror, files: context.files, signer: signer, time: context.time)
                        .write(contents, images: images, since: base, to: context.absolute(file))
                }
            }
            if let writePublicKey {
                let path = context.absolute(writePublicKey)
                try await context.files.writeDurably(path, try signer.verifier.pem.bytes, mode: 0o644)
                context.progress.event(
                    "wrote the public key to \(writePublicKey); its ID is \(try signer.verifier.keyID)")
            }
            context.show(try await context.bundle(file, publicKey: nil), as: options.output)
            return 0
        }
    }

    struct Inspect: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List what a bundle contains, and check that it is undamaged.",
            discussion: """
                Needs no hub. The signature is checked only with --public-key.

                  corbel bundle inspect edge-1.tar --public-key bundle.pub
                """)

        @Argument(help: "The bundle.", completion: .file())
        var file: String

        @Option(help: ArgumentHelp("The key that must have signed the bundle.", valueName: "file"), completion: .file())
        var publicKey: String?

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func run(in context: CommandContext) async throws -> Int32 {
            let bundle = try await context.bundle(file, publicKey: publicKey)
            try await bundle.verify(progress: context.steps)
            context.progress.event(
                publicKey == nil
                    ? "warning: the signature was not checked; pass --public-key" : "the signature is valid")
            context.show(bundle, as: output)
            return 0
        }
    }

    struct Push: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Verify a bundle, and add its images, packs and profiles to a project.",
            discussion: """
                A bundle that is damaged, has another signature, or continues a bundle that the hub lacks changes \
                nothing. Packs and profiles are checked before the images are uploaded, and applied last. After an \
                interruption, run the command again: it skips the blobs that the hub has.

                  corbel bundle push edge-1.tar --public-key bundle.pub
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The bundle.", completion: .file())
        var file: String

        @Option(
            help: ArgumentHelp(
                "The key that must have signed the bundle. Optional if the project has trusted keys.", valueName: "file"
            ), completion: .file())
        var publicKey: String?

        @Flag(name: .customLong("force-conflicts"), help: "Take over fields that other managers own.")
        var forcesConflicts = false

        @Flag(name: .customLong("force"), help: "Replace versions of packs that exist with other content.")
        var forces = false

        func run(in context: CommandContext) async throws -> Int32 {
            let bundle = try await context.bundle(file, publicKey: publicKey)
            return try await context.connected(options) { connection in
                let report = try await context.push(
                    bundle, named: file, to: connection, forces: (forces, forcesConflicts))
                context.terminal.writeResult(
                    options.output.render(report.json, text: report.applied.map { $0.line + "\n" }.joined()))
                return report.hasFailed ? 1 : 0
            }
        }
    }
}

extension CommandContext {
    /// Reads a key of the kind that signs bundles and images.
    func key<Key>(_ path: String, kind: String, parse: (PEM) throws -> Key) async throws -> Key {
        let pem = PEM(bytes: try await files.read(absolute(path), limit: 1 << 20))
        guard let key = try? parse(pem) else {
            throw UserFacingError(
                "\(path) is not an Ed25519 \(kind) key in PEM format",
                hint: "`openssl genpkey -algorithm ed25519` prints a private key, and `openssl pkey -in FILE -pubout` "
                    + "its public one")
        }
        return key
    }

    /// Uploads the content of a bundle, and applies its packs and profiles.
    func push(
        _ bundle: AirGapBundle, named file: String, to connection: Connection,
        forces: (packs: Bool, conflicts: Bool) = (false, false)
    ) async throws -> ApplyReport {
        let applier = try await connection.applier(force: forces.conflicts)
        let manifests = try await withMirror(of: connection) { mirror in
            try await bundle.upload(file: file, to: mirror, applier: applier, replacesPacks: forces.packs) {
                try await connection.administration.verifyBundle($0, for: connection.namespace)
            }
        }
        var report = ApplyReport()
        try await applier.apply(manifests, of: nil, into: &report) { outcome in
            if case .failed(let failure) = outcome { show(failure) }
        }
        return report
    }

    func bundle(_ path: String, publicKey: String?) async throws -> AirGapBundle {
        var verifier: SignatureVerifier?
        if let publicKey { verifier = try await key(publicKey, kind: "public") { try SignatureVerifier(pem: $0) } }
        return try await AirGapBundle(path: absolute(path), files: files, verifier: verifier)
    }

    fileprivate func show(_ bundle: AirGapBundle, as output: OutputFormat) {
        let rows = bundle.items.map { item in
            [item.kind, item.name] + (item.size == 0 ? [] : [item.size, item.included].map { ByteCount.text($0) })
        }
        let table = TextTable(["Kind", "Name", "Size", "Included"], rows)
        terminal.writeResult(output.render(bundle.json, text: table.text + "\n" + bundle.summary))
    }
}

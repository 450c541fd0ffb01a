import ArgumentParser
import Bundles
import CloudConfig
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import HostDisk
import ImageBuilder
import KubeClient
import OCI
import Operations
import PKI
import Reports
import YAML

extension ImageCommand {
    /// The file that a command writes, and how the command reports it.
    struct MediumOptions: ParsableArguments, Sendable {
        @Option(help: ArgumentHelp("The file to write, which must not exist.", valueName: "file"), completion: .file())
        var out: String

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        /// Calls `body` with a builder and the absolute path of the file, and prints the file's name.
        func write(
            in context: CommandContext, _ body: (MediaBuilder, String) async throws -> Void
        ) async throws -> Int32 {
            try await body(context.mediaBuilder, context.absolute(out))
            context.progress.end()
            context.terminal.writeResult(output.render(["file": .string(out)], text: out + "\n"))
            return 0
        }
    }

    /// What a new host gets.
    struct NewHostOptions: ParsableArguments, Sendable {
        @Option(
            help: ArgumentHelp("The first OS image, from `corbel image build`.", valueName: "file"), completion: .file()
        )
        var osImage: String

        @Option(
            help: ArgumentHelp(
                "The hosts' cloud-config, or - for standard input. Without it, they need their site's.",
                valueName: "file"),
            completion: .file())
        var userData: String?

        @Option(
            name: .customLong("trusted-key"),
            help: ArgumentHelp(
                "A public key that may sign images, besides the one that has signed --os-image. May be repeated.",
                valueName: "file"),
            completion: .file())
        var trustedKeys: [String] = []

        @Option(
            help: ArgumentHelp(
                "A directory with system.asc, db.key and db.crt, for hosts with Secure Boot.", valueName: "directory"),
            completion: .directory)
        var secureBootKeys: String?

        func host(in context: CommandContext) async throws -> (host: MediaBuilder.Host, document: JSONValue) {
            var document: JSONValue = [:]
            if let userData { document = try await context.userData(userData) }
            let registration = try HostUserData(document).registration
            let required = ["url": registration.hubURL, "ca": registration.ca, "token": registration.token]
            let missing = required.filter { $0.value == nil }.keys.sorted().map { "corbel.hub.\($0)" }
            if let userData, !missing.isEmpty, !registration.isLocal {
                context.progress.event(
                    "warning: \(userData) lacks \(missing.joined(separator: ", ")): hosts need that from their site's "
                        + "user data (`corbel image user-data`) to register unattended")
            }
            var keys: [SignatureVerifier] = []
            for path in trustedKeys {
                keys.append(try await context.key(path, kind: "public") { try SignatureVerifier(pem: $0) })
            }
            let host = MediaBuilder.Host(
                system: context.absolute(osImage), userData: document, trustedKeys: keys,
                secureBootKeys: secureBootKeys.map { context.absolute($0) })
            return (host, document)
        }
    }

    struct ISO: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "iso", abstract: "Write an installer for any number of machines.",
            discussion: """
                The ISO boots with BIOS and UEFI, as a CD or written to a USB stick. It installs its OS image on the \
                machine's only disk. The host then registers, and downloads what its profile names.

                  corbel image iso --os-image base.img --user-data hub.yaml --out installer.iso

                With --push, the project's users can download it in the console, under the name of the file. Its \
                user data may then have only `install`: the hub and the token come from each site's user data.

                  corbel image iso --os-image base.img --out installer-1.0.0.iso --push
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var new: NewHostOptions

        @Option(
            help: ArgumentHelp(
                "A bundle whose images each host gets, so that it need not download them.", valueName: "file"),
            completion: .file())
        var bundle: String?

        @Option(
            help: ArgumentHelp(
                "An EdgeCluster and its Secrets, for hosts with local management.", valueName: "file"),
            completion: .file())
        var cluster: String?

        @Option(help: ArgumentHelp("The file to write, which must not exist.", valueName: "file"), completion: .file())
        var out: String

        @Flag(help: "Also store the installer in the project's registry.")
        var push = false

        @Option(
            help: ArgumentHelp(
                "The key that signs a pushed installer. (default: that of `corbel init`)", valueName: "file"),
            completion: .file())
        var key: String?

        func validate() throws {
            guard push || key == nil else { throw ValidationError("--key: requires --push") }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let (host, document) = try await new.host(in: context)
            let name = push ? try await nameToPush(with: document, context) : nil
            let definition = try await self.definition(for: document, context)
            let bundlePath = bundle.map { context.absolute($0) }
            if let bundlePath {
                let bundle = try await AirGapBundle(path: bundlePath, files: context.files, verifier: nil)
                guard bundle.base == nil else {
                    throw UserFacingError("\(bundlePath) continues another bundle", hint: "create one without --since")
                }
                if let definition { try bundle.contents.check(definition: definition) }
                try await bundle.verify(progress: context.steps)
            }
            let path = context.absolute(out)
            try await context.mediaBuilder.writeInstaller(for: host, bundle: bundlePath, cluster: definition, to: path)
            var json: JSONValue = ["file": .string(out)]
            if let name {
                let stored = try await context.connected(options) { connection in
                    try await context.withMirror(of: connection) {
                        try await $0.pushInstaller(path, files: context.files, as: name, signedBy: context.signer(key))
                    }
                }
                context.progress.event("the console now offers \(stored.fileName) under Add hosts")
                json["digest"] = .string(stored.file.digest.description)
            }
            context.progress.end()
            context.terminal.writeResult(options.output.render(json, text: out + "\n"))
            return 0
        }

        private func definition(for userData: JSONValue, _ context: CommandContext) async throws -> JSONValue? {
            guard let cluster else { return nil }
            guard try HostUserData(userData).registration.isLocal else {
                throw UserFacingError(
                    "--cluster: needs local management", hint: "set corbel.managementMode to local in --user-data")
            }
            return try await context.clusterDefinition(cluster)
        }

        /// Returns the installer's name in the registry. Refuses now what would fail only after the build.
        private func nameToPush(with document: JSONValue, _ context: CommandContext) async throws -> String {
            // Any other key may have a secret, and users who may not read secrets may pull.
            let keys = (document.objectValue ?? [:]).map { $0.key }.filter { $0 != "install" }
            guard keys.isEmpty else {
                throw UserFacingError(
                    "--push: the user data may have only `install`, since every user of the project can download it",
                    hint: "move \(keys.sorted().joined(separator: ", ")) to the sites' user data")
            }
            let file = String(out.split(separator: "/").last ?? "")
            let name = file.hasSuffix(".iso") ? String(file.dropLast(".iso".count)) : file
            guard ManifestReference(name) == .tag(name) else {
                throw UserFacingError("--out: with --push, \"\(file)\" may have only letters, digits, '.', '-' and '_'")
            }
            try await context.connected(options) { connection in
                let trusted = try await connection.imageKeys(including: context.signer(key))
                let stored = try await connection.registry.installer(name, of: connection.namespace)
                guard stored?.isTrusted(by: trusted) == true else { return }
                throw UserFacingError(
                    "the project \(connection.namespace) has an installer \(name) already",
                    hint: "name a new file with --out")
            }
            return name
        }
    }

    struct SiteUserData: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "user-data", abstract: "Write the user data of a site or a machine as a small ISO.",
            discussion: """
                The ISO has the label cidata. A machine merges it over the user data of its installer or its disk, \
                when it is installed or when it first boots.

                  corbel image user-data shop-1.yaml --out shop-1.iso
                """)

        @Argument(help: "The cloud-config, or - for standard input.", completion: .file())
        var file: String

        @OptionGroup var medium: MediumOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let document = try await context.userData(file)
            return try await medium.write(in: context) { try await $0.writeUserData(document, to: $1) }
        }
    }

    struct Disk: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Write the disk of a virtual machine.",
            discussion: """
                The disk boots with BIOS and UEFI. Any number of machines can be cloned from it before its first boot, \
                in which each reads its cidata volume, names itself, and grows its data partition to its disk.

                  corbel image disk --os-image debian.img --user-data hub.yaml --out vm.raw
                """)

        @OptionGroup var new: NewHostOptions

        @Option(help: "The format of the file.")
        var format = MediaBuilder.DiskFormat.raw

        @Option(help: ArgumentHelp("The size of the disk in GiB. The file takes only what is used.", valueName: "gib"))
        var size = 100

        @OptionGroup var medium: MediumOptions

        func validate() throws {
            guard (2...16_000).contains(size) else { throw ValidationError("--size: must be from 2 to 16000 GiB") }
            guard format == .qcow2 || !medium.out.hasSuffix(".qcow2") else {
                throw ValidationError("--out: \(medium.out) would be a raw disk; add --format qcow2")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let (host, document) = try await new.host(in: context)
            let slotSize = try HostUserData(document).install.slotSize
            let least = (DiskLayout.minimumDiskSize(slotSize: slotSize) + (1 << 30) - 1) >> 30
            guard size >= least else {
                throw UserFacingError(
                    "--size: \(size) GiB is too small for two slots of \(slotSize >> 20) MiB and the data",
                    hint: "pass --size \(least) or more, or lower install.system.size in the user data")
            }
            let stages = [StageName.beforeInstall, .afterInstallChroot, .afterInstall].flatMap(\.keys)
            let keys = ["device", "erase", "minimumHardware", "reboot", "poweroff"]
            for path in keys.map({ ["install", $0] }) + stages.map({ ["stages", $0] }) where document[path: path] != nil
            {
                context.progress.event("warning: \(path.joined(separator: ".")): has an effect only in an installer")
            }
            return try await medium.write(in: context) {
                try await $0.writeDisk(for: host, size: Int64(size) << 30, format: format, to: $1)
            }
        }
    }

    /// For hosts whose partitions are separate files, such as the lab's.
    struct DiskParts: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "disk-parts", abstract: "Write the boot variables, and the last bytes of slot A as `labels`.",
            shouldDisplay: false)

        @Argument(help: "The directory to write to.")
        var directory: String

        @Argument(help: "The version of the OS image in slot A.")
        var version: String

        @Argument(help: "Its digest.")
        var digest: String

        @Argument(help: "Its size in bytes.")
        var size: Int64

        func run(in context: CommandContext) async throws -> Int32 {
            var parts = BootArea.environmentFiles
            parts["labels"] = SlotLabels.initial(for: SlotImage(version: version, digest: digest, byteCount: size))
            for (name, bytes) in parts {
                try await context.files.writeDurably("\(context.absolute(directory))/\(name)", bytes, mode: 0o644)
            }
            return 0
        }
    }
}

extension CommandContext {
    fileprivate var mediaBuilder: MediaBuilder {
        MediaBuilder(files: files, devices: LinuxDevices(), commands: SubprocessRunner(), random: random) {
            [progress] line in
            if line.hasSuffix("%") { progress.status(line) } else { progress.event(line) }
        }
    }

    /// Reads and validates the user data of hosts, and shows its warnings.
    func userData(_ path: String) async throws -> JSONValue {
        let title = Self.title(of: path)
        let hint = "see docs/reference/user-data.md for the keys"
        let document: JSONValue
        do {
            document = try JSONValue(yaml: try await text(ofFile: path))
        } catch let error as YAMLError {
            throw UserFacingError("\(title): \(error)")
        }
        guard document.objectValue != nil else {
            throw UserFacingError("\(title) must be a cloud-config: a YAML object, not a script or a list", hint: hint)
        }
        let (problems, warnings) = HostUserData.check(document)
        for warning in warnings { progress.event("warning: \(warning)") }
        guard problems.isEmpty else {
            throw UserFacingError("\(title) is invalid", problems: problems.map(\.description), hint: hint)
        }
        if let token = try HostUserData(document).registration.token, RegistrationSecret(token) == nil {
            progress.event(
                "warning: the registration token in \(title) is not one that `corbel token create` prints, so no hub "
                    + "will accept it")
        }
        return document
    }
}

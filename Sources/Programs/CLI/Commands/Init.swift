import Accounts
import ArgumentParser
import Bundles
import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import ImageBuilder
import KubeClient
import Operations
import PKI
import Planning
import Reports
import ResourceClient

/// `corbel init`. The script `packaging/starter/build` makes the content, with the commands that users have too.
struct Init: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Fill a project with everything that its first cluster needs.",
        discussion: """
            The project gets an installer, an OS image with Debian, Kubernetes with its images, and the profile \
            `starter` with a pod network (Cilium), local volumes, load balancers (MetalLB) and an ingress controller \
            (Traefik). The command builds them from upstream's releases, which needs root and internet \
            access, or mirrors. With --from, it takes them from a release's starter bundle, and needs neither.

            The command also creates the key that signs your own images, in ~/.config/corbel/signing.key. After an \
            interruption, run the command again: it skips what is done.
              corbel init --hub-name hub.example.com
              corbel init --from corbel-starter-0.2.0.tar
            """)

    private static let defaults = "/etc/default/corbel"
    static let serviceKubeconfig = "/var/lib/corbel/admin.kubeconfig"

    @OptionGroup var options: GlobalOptions

    @Option(
        help: ArgumentHelp(
            "First start the hub of the Debian package on this machine, under the DNS name or the address by which "
                + "hosts reach it.", valueName: "name"))
    var hubName: String?

    @Option(help: ArgumentHelp("A starter bundle.", valueName: "file"), completion: .file())
    var from: String?

    @Option(
        help: ArgumentHelp("The key that has signed the bundle. (default: its name with .pub)", valueName: "file"),
        completion: .file())
    var publicKey: String?

    @OptionGroup(title: "Building") var sources: StarterSources

    func validate() throws {
        guard from != nil || publicKey == nil else { throw ValidationError("--public-key: requires --from") }
        guard from == nil || sources.variables.isEmpty else {
            throw ValidationError("--from: cannot be combined with the options for building, such as --monitoring")
        }
        guard let hubName else { return }
        guard hubName.wholeMatch(of: #/[A-Za-z0-9][A-Za-z0-9.-]{0,252}/#) != nil else {
            throw ValidationError(
                "--hub-name: \"\(hubName)\" is not a DNS name or an IPv4 address, such as hub.example.com")
        }
        guard options.kubeconfig == nil, options.context == nil else {
            throw ValidationError("--hub-name: starts a hub on this machine, so leave out --kubeconfig and --context")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        guard geteuid() == 0 || from != nil && hubName == nil else {
            throw UserFacingError(
                "only root can \(hubName == nil ? "build OS images" : "start the hub")",
                hint: "run this command as root")
        }
        var starter: (bundle: AirGapBundle, key: SignatureVerifier)?
        if let from {
            guard try await context.files.exists(context.absolute(from)) else {
                throw UserFacingError("--from: there is no file \(from)", hint: "name a release's starter bundle")
            }
            let file = publicKey ?? String(from.dropLast(from.hasSuffix(".tar") ? 4 : 0)) + ".pub"
            let key = try await context.key(file, kind: "public") { try SignatureVerifier(pem: $0) }
            starter = (try await context.bundle(from, publicKey: file), key)
            context.progress.event("hosts will trust the key in \(file), whose ID is \(key.keyID)")
        } else {
            // Missing tools are reported before the hub's service is changed.
            try await script(context).run(["check", "init"])
        }
        var options = options
        if let hubName {
            options.kubeconfig = Self.serviceKubeconfig
            try await startHub(named: hubName, options, context)
        }
        let (selected, key) = (options, try await signingKey(context))
        return try await context.connected(selected) { connection in
            try await connection.client.addImageKey(try key.verifier.pem.text, to: connection.namespace)
            if let starter, let from {
                guard try await !context.push(starter.bundle, named: from, to: connection).hasFailed else { return 1 }
                try await connection.client.addImageKey(try starter.key.pem.text, to: connection.namespace)
            } else {
                var script = try await self.script(context)
                try await script.use(connection, selected, context)
                try await script.run(["init"])
            }
            // Only a hub that has reached upstream itself is known to have internet access.
            if hubName != nil, from == nil, sources.mirrors.mirror == nil {
                try await RequiredTools(commands: SubprocessRunner())
                    .run("systemctl", ["enable", "--now", "corbel-scan.timer"])
            }
            try await showNextSteps(connection, context)
            return 0
        }
    }

    private func script(_ context: CommandContext) async throws -> StarterScript {
        var script = try await StarterScript("build", variables: sources.variables, context)
        script.environment["STARTER_POD_NETWORK"] = sources.podNetwork.map(context.absolute)
        script.environment["STARTER_KUBERNETES_VALUES"] = sources.kubernetesValues.map(context.absolute)
        return script
    }

    private func startHub(named name: String, _ options: GlobalOptions, _ context: CommandContext) async throws {
        guard try await context.files.exists(Self.defaults) else {
            throw UserFacingError(
                "--hub-name: the Debian package corbel is not installed",
                hint: "install the package; or start `corbel serve` yourself, and leave out --hub-name")
        }
        let (text, tools) = (try await context.text(ofFile: Self.defaults), RequiredTools(commands: SubprocessRunner()))
        if let line = text.split(separator: "\n").last(where: { $0.hasPrefix("OPTIONS=") }) {
            guard line.split(whereSeparator: { " =\"'".contains($0) }).contains(name[...]) else {
                throw UserFacingError(
                    "--hub-name: \(Self.defaults) has options already, and they do not name \(name)",
                    hint: "leave out --hub-name, or add `--tls-san \(name)` there")
            }
        } else {
            let line = "\nOPTIONS=--listen 0.0.0.0:7443 --tls-san \(name)\n"
            try await context.files.writeDurably(Self.defaults, Array((text + line).utf8), mode: 0o644)
            try await tools.run("systemctl", ["try-restart", "corbel"])
        }
        context.progress.event("starting the hub")
        try await tools.run("systemctl", ["enable", "--now", "corbel"])
        let deadline = context.time.uptime + .seconds(60)
        while true {
            do {
                _ = try await context.connected(options) { try await $0.client.document("/version") }
                return
            } catch var failure as UserFacingError where context.time.uptime > deadline {
                failure.hint = "check that \(name) resolves to this machine, and see `journalctl --unit corbel`"
                throw failure
            } catch is UserFacingError {
                try await context.time.sleep(for: .seconds(1))
            }
        }
    }

    private func signingKey(_ context: CommandContext) async throws -> Signer {
        if let existing = try await context.signer(nil) { return existing }
        guard let path = context.signingKeyPath else {
            throw UserFacingError("there is no directory for the signing key", hint: "set HOME")
        }
        let key = Signer()
        try await context.files.makeDirectory(String(path.dropLast("/signing.key".count)), mode: 0o700)
        try await context.files.writeDurably(path, try key.pem.bytes, mode: 0o600)
        context.progress.event("created the signing key \(path)")
        return key
    }

    private func showNextSteps(_ connection: Connection, _ context: CommandContext) async throws {
        let project = connection.namespace == "default" ? "" : " -n \(connection.namespace)"
        var text = """
            The project \(connection.namespace) is ready for its first cluster.

            1. Download an installer, and boot each machine from it:
                 corbel installer download --out corbel.iso\(project)
            2. Create a cluster of the hosts that `corbel host list` shows:
                 corbel cluster create NAME --hosts HOST,HOST,HOST --endpoint FREE-ADDRESS \\
                   --set loadBalancerAddresses=FIRST-LAST\(project)

            Move \(context.signingKeyPath ?? "") off the hub's machine, and back it up: it signs all updates of hosts.

            """
        // Only the hub's own administrator gets a code.
        if hubName != nil {
            let accounts = AccountClient(server: connection.server, http: connection.httpClient, tenant: .default)
            text += "Also keep the output of `corbel hub recovery-key`: no backup can be restored without it.\n\n"
            text += "Both steps are also in the console: "
            text += SetupCode.instructions(connection.server, try await accounts.createSetupCode().token)
        }
        let json: JSONValue = [
            "project": .string(connection.namespace), "signingKey": .string(context.signingKeyPath ?? ""),
        ]
        context.terminal.writeResult(options.output.render(json, text: text))
    }
}

/// What `corbel init` builds, and where it gets the parts.
struct StarterSources: ParsableArguments, Sendable {
    @Option(
        help: ArgumentHelp(
            "The version of Kubernetes. (default: the one that this release names)", valueName: "version"))
    var kubernetesVersion: String?

    @Option(help: ArgumentHelp("The values of the profile's Kubernetes layer.", valueName: "file"), completion: .file())
    var kubernetesValues: String?

    @Option(
        help: ArgumentHelp("The manifests of a pod network, in place of Cilium.", valueName: "file"),
        completion: .file())
    var podNetwork: String?

    @Flag(help: "Also add the profile `monitoring`, with Prometheus, Alertmanager and Grafana.")
    var monitoring = false

    @OptionGroup var mirrors: MirrorOptions

    /// The options that are set, as the script reads them.
    var variables: [String: String] {
        [
            "STARTER_KUBERNETES": kubernetesVersion, "STARTER_KUBERNETES_VALUES": kubernetesValues,
            "STARTER_POD_NETWORK": podNetwork, "STARTER_MONITORING": monitoring ? "yes" : nil,
        ].compactMapValues(\.self).merging(mirrors.variables) { $1 }
    }

    func validate() throws {
        if let version = kubernetesVersion, version.wholeMatch(of: #/1\.\d+\.\d+/#) == nil {
            throw ValidationError("--kubernetes-version: \"\(version)\" is not a version such as 1.36.2")
        }
    }
}

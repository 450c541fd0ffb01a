import Administration
import ArgumentParser
import CorbelAPI
import Daemon
import Effects
import EffectsLinux
import Hub
import HubStorage
import Logging
import PKI
import Reports

/// `corbel serve`: the management plane.
struct Serve: AsyncParsableCommand, Sendable {
    static let configuration = CommandConfiguration(
        abstract: "Run the hub: API server, registry, host registration and controllers, on one TLS port.",
        discussion: """
            On its first start, the hub creates everything that it needs in the data directory: certificates, the \
            store, and admin.kubeconfig for kubectl. It can be killed at any moment, and continues at the next start.

              corbel serve --data-dir /var/lib/corbel --listen 0.0.0.0:7443 \\
                --tls-san hub.example.com
              corbel host list --kubeconfig /var/lib/corbel/admin.kubeconfig

            With --store, several hubs share the objects in an etcd cluster, and with --registry-bucket the \
            registry. Each has its own data directory, and all need the recovery key of the first:

              corbel serve --data-dir /var/lib/corbel --listen 0.0.0.0:7443 \\
                --tls-san hub.example.com --registry-bucket https://s3.example.com/corbel \\
                --store etcd://10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 \\
                --store-ca etcd-ca.pem --store-cert corbel.pem --store-key corbel.key \\
                --recovery-key corbel-recovery.key
            """)

    @Option(name: .customLong("data-dir"), help: "The directory for all files of the hub.", completion: .directory)
    var dataDirectory: String

    @Option(help: "The address and port to listen on. With port 0, the system chooses one.")
    var listen = "127.0.0.1:7443"

    @Option(
        help: "A shared store: etcd://HOST:PORT,HOST:PORT, then /PREFIX if its keys do not start with /corbel.",
        transform: { try EtcdAddress(argument: $0) })
    var store: EtcdAddress?

    @Option(
        name: .customLong("advertise-address"),
        help: ArgumentHelp(
            "Where the other hubs of --store reach this one. (default: --listen, with the machine's host name in "
                + "place of 0.0.0.0 or ::)", valueName: "host:port"))
    var advertisedAddress: String?

    // The agent passes these two; see docs/decisions/local-management.md.
    @Option(name: .customLong("on-host"), help: .private)
    var ownHost: String?

    @Option(name: .customLong("store-ca-key"), help: .private)
    var storeCAKey: String?

    @OptionGroup var etcd: EtcdOptions
    @OptionGroup var recoveryKey: RecoveryKeyOption

    @OptionGroup var bucket: BucketOptions

    @Option(
        name: .customLong("backup-dir"),
        help: ArgumentHelp(
            "The directory for the hub's own backups, unless their policy has a bucket.", valueName: "directory"),
        completion: .directory)
    var backupDirectory: String?

    @Option(
        name: .customLong("docs-dir"),
        help: ArgumentHelp(
            "The documentation to serve at /docs/. (default: that of the release)", valueName: "directory"),
        completion: .directory)
    var documentationDirectory: String?

    @Option(
        name: .customLong("web-libraries-dir"),
        help: ArgumentHelp(
            "The directory with xterm.js, noVNC and Chart.js. (default: that of the release)", valueName: "directory"),
        completion: .directory)
    var webLibraryDirectory: String?

    @Option(
        help: ArgumentHelp(
            "A DNS domain whose names all lead to this hub. The web services of sites then open at svc-ID.DOMAIN.",
            valueName: "domain"),
        transform: { text in
            guard text.wholeMatch(of: /([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\.){1,8}[a-z][-a-z0-9]{0,62}/) != nil else {
                throw ValidationError("it must be a DNS name in lower case, such as example-sites.net")
            }
            return text
        })
    var servicesDomain: String?

    @Option(
        name: .customLong("tls-san"),
        help: """
            An additional name or address that clients and hosts use for the hub. May be repeated. If omitted, the \
            names from earlier starts remain.
            """)
    var alternativeNames: [String] = []

    @Option(
        name: .customLong("host-url"),
        help: ArgumentHelp(
            "A new URL of the hub, with a name from --tls-san. Each host switches once it reaches the hub there.",
            valueName: "url"))
    var hostURL: String?

    @OptionGroup var oidc: OIDCOptions

    @Option(
        name: .customLong("heartbeat-timeout"),
        help: ArgumentHelp(
            "The time without a heartbeat after which a host is unreachable, such as 90s. "
                + "(default: \(Defaults.heartbeatTimeout.goNotation))",
            valueName: "duration"),
        transform: { try DurationArgument($0) })
    var heartbeatTimeout = DurationArgument(Defaults.heartbeatTimeout)

    @Option(
        name: .customLong("image-rate"),
        help: ArgumentHelp(
            "The bandwidth for sending images to all hosts together, in Mbit/s. (default: no limit)",
            valueName: "number"))
    var imageRate: Double?

    @Option(
        name: .customLong("image-retention"),
        help: ArgumentHelp(
            "How long the registry keeps an image that no profile or revision uses; at least 48h. "
                + "(default: \(Garbage.imageRetention.goNotation))", valueName: "duration"),
        transform: { try DurationArgument($0) })
    var imageRetention = DurationArgument(Garbage.imageRetention)

    @Option(
        name: .customLong("image-rate-per-site"),
        help: ArgumentHelp(
            "The bandwidth for sending images to the hosts of each cluster, in Mbit/s. (default: no limit)",
            valueName: "number"))
    var imageRatePerSite: Double?

    @Option(
        name: .customLong("allow-network"),
        help: ArgumentHelp(
            "A private network, such as 10.0.5.0/24, that all tenants may reach with their pack registries, identity "
                + "providers, machine providers and alert receivers. May be repeated. "
                + "(default: only public addresses)", valueName: "cidr"))
    var allowedNetworks: [String] = []

    @Option(
        name: .customLong("log-level"), help: "The log level: trace, debug, info, notice, warning, error or critical.")
    var logLevel = "notice"

    @Option(name: .customLong("log-format"), help: "The format of the log. With json, each line is a JSON object.")
    var logFormat = LogFormat.text

    @Flag(
        name: .customLong("no-controllers"),
        help: "Serve the API without controllers and console, to remove an object that stops the hub.")
    var omitsControllers = false

    @Flag(
        name: .customLong("end-with-input"),
        help: "Exit when standard input is closed, so that the hub never outlives its parent process.")
    var endsWithInput = false

    private var level: Logger.Level {
        get throws {
            guard let level = Logger.Level(rawValue: logLevel) else {
                let allowed = Logger.Level.allCases.map(\.rawValue).joined(separator: ", ")
                throw ValidationError("--log-level: \"\(logLevel)\" is not one of \(allowed)")
            }
            return level
        }
    }

    private func advertisedEndpoint() throws -> SocketEndpoint? {
        guard let text = advertisedAddress else { return nil }
        guard store != nil else { throw ValidationError("--advertise-address: can only be used with --store") }
        guard let address = try? SocketEndpoint(text), address.port > 0, !["0.0.0.0", "::"].contains(address.host)
        else {
            throw ValidationError("--advertise-address: \"\(text)\" is not a hub's HOST:PORT, such as 10.0.0.7:7443")
        }
        return address
    }

    private func validateHostURL() throws {
        guard let hostURL else { return }
        guard let url = ServerURL(root: hostURL), url.isHTTPS, url.credentials == nil, !hostURL.hasSuffix("/") else {
            throw ValidationError("--host-url: \(hostURL) is not a URL such as https://hub.example.com:7443")
        }
        guard alternativeNames.contains(url.host) else {
            throw ValidationError(
                "--host-url: \(url.host) is not in --tls-san; pass that for the new name, and for each earlier one")
        }
    }

    func validate() throws {
        try validateHostURL()
        guard Self.heartbeatTimeouts.contains(heartbeatTimeout.duration) else {
            throw ValidationError("--heartbeat-timeout: \(heartbeatTimeout) is not between 1s and 7d")
        }
        guard imageRetention.duration >= Garbage.gracePeriod * 2 else {
            throw ValidationError("--image-retention: \(imageRetention) is less than 48h")
        }
        for (option, rate) in [("--image-rate", imageRate), ("--image-rate-per-site", imageRatePerSite)] {
            guard let rate, !Self.imageRates.contains(rate) else { continue }
            throw ValidationError("\(option): \(rate) is not between 0.1 and 100000 Mbit/s")
        }
        if let network = allowedNetworks.first(where: { IPAddressRange($0) == nil }) {
            throw ValidationError("--allow-network: \"\(network)\" is not a range such as 10.0.5.0/24")
        }
        guard !dataDirectory.isEmpty else { throw ValidationError("--data-dir: must not be empty") }
        _ = try level
        _ = try advertisedEndpoint()
        _ = try ListenAddress(listen)
        guard (storeCAKey != nil) == (ownHost != nil && store != nil) else {
            throw ValidationError("--store-ca-key: is required with both --on-host and --store, and only then")
        }
        if let store { try etcd.validate(store, option: "--store") }
        guard store != nil || etcd.caFile == nil && etcd.certificate == nil else {
            throw ValidationError("--store-ca and --store-cert: can only be used with --store")
        }
    }

    /// From one second, for tests, to a week, for a link that is rarely up.
    private static let heartbeatTimeouts: ClosedRange<Duration> = .seconds(1)...(.seconds(604_800))
    private static let imageRates = 0.1...100_000

    func run() async throws {
        try CommandContext.process.becomeOwner(of: dataDirectory)
        if endsWithInput { ParentMonitor.exitWhenInputCloses() }
        logFormat.bootstrap()
        var logger = Logger(label: "corbel")
        logger.logLevel = try level
        var configuration = try await hubConfiguration(in: .process)
        configuration.recoveryKey = try await recoveryKey.read(in: .process)
        let hub = HubProcess(configuration, logger: logger) { [logger] in announce($0, logger) }
        do {
            try await hub.run()
        } catch let error where logFormat == .json {
            logger.critical("hub failed", metadata: ["error": "\(UserFacingError(diagnosing: error).message)"])
            throw ExitCode.failure
        }
    }

    private func hubConfiguration(in context: CommandContext) async throws -> HubConfiguration {
        let address = try ListenAddress(listen)
        var configuration = HubConfiguration(
            dataDirectory: context.absolute(dataDirectory), host: address.host, port: address.port,
            alternativeNames: alternativeNames, version: CorbelVersion.current)
        configuration.heartbeatTimeout = heartbeatTimeout.duration
        configuration.hostURL = hostURL
        configuration.etcd = store.map { etcd.configuration(of: $0, in: context) }
        configuration.advertisedAddress = try advertisedEndpoint()
        configuration.ownHost = ownHost
        let site = try await context.builtDirectory("site")
        let webLibraries = try await context.builtDirectory("web-libraries")
        configuration.documentationDirectory = documentationDirectory.map(context.absolute) ?? site
        configuration.webLibraryDirectory = webLibraryDirectory.map(context.absolute) ?? webLibraries
        configuration.servicesDomain = servicesDomain
        configuration.storeCAKeyFile = storeCAKey.map(context.absolute)
        configuration.backupDirectory = backupDirectory.map(context.absolute)
        configuration.bucket = bucket.configuration(in: context)
        guard ownHost == nil || configuration.bucket == nil else {
            throw ValidationError("--registry-bucket: cannot be used with --on-host, which replicates the registry")
        }
        configuration.oidc = try oidc.configuration(in: context)
        configuration.allowedNetworks = allowedNetworks.compactMap { IPAddressRange($0) }
        configuration.runsControllers = !omitsControllers
        configuration.imageRate = imageRate
        configuration.imageRetention = imageRetention.duration
        configuration.imageRatePerSite = imageRatePerSite
        return configuration
    }

    private func announce(_ ready: HubServer.Readiness, _ logger: Logger) {
        switch logFormat {
        case .text:
            let text = banner(url: ready.url, kubeconfigPath: ready.kubeconfigPath, setupCode: ready.setupCode)
            ProcessTerminal().writeProgress(text)
        case .json:
            logger.notice("serving", metadata: ["url": "\(ready.url)", "kubeconfig": "\(ready.kubeconfigPath)"])
            if omitsControllers { logger.warning("serving without controllers and console") }
            // Structured logs are collected and kept, so the code stays out of them.
            if ready.setupCode != nil, !omitsControllers {
                logger.notice("there is no administrator yet; run `corbel hub setup-code`")
            }
            if lacksPublicName(url: ready.url) {
                logger.warning("the serving certificate has no external name; pass --tls-san")
            }
        }
    }

    func banner(url: String, kubeconfigPath: String, setupCode: String? = nil) -> String {
        let warning = lacksPublicName(url: url) ? Self.publicNameWarning + "\n" : ""
        let console =
            omitsControllers
            ? Self.noControllersWarning + "\n"
            : setupCode.map { SetupCode.instructions(url, $0) + recoveryKeyAdvice } ?? ""
        // Root reads the log of the package's hub, and must not give kubectl a file of that hub's account.
        let example =
            kubeconfigPath == Init.serviceKubeconfig
            ? "corbel hub status" : "kubectl --kubeconfig \(kubeconfigPath) get namespaces"
        return "serving on \(url)\n" + warning + console + "try: \(example)\n"
    }

    /// Names only the file, since the banner may end up in a log.
    private var recoveryKeyAdvice: String {
        guard recoveryKey.file == nil else { return "" }
        return "keep a copy of \(dataDirectory)/\(RecoveryKey.path) elsewhere: no backup can be restored without it\n"
    }

    private static let noControllersWarning = "with --no-controllers, the hub changes no cluster and has no console"
    private static let publicNameWarning =
        "other machines cannot connect until you pass the hub's external name or address with --tls-san"

    /// Whether the hub listens on all addresses, but its certificate is valid only for this machine.
    private func lacksPublicName(url: String) -> Bool {
        url.hasPrefix("https://127.0.0.1:") && !listen.hasPrefix("127.0.0.1:")
    }
}

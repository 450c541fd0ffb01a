public import ArgumentParser
import Hub
import CorbelAPI
import Effects
import EffectsLinux
import Logging
import ResourceStore
import StoreEtcd
import StoreSQLite

/// `corbel serve`: the management plane.
public struct Serve: AsyncParsableCommand, Sendable {
    public static let configuration = CommandConfiguration(
        abstract: "Run the hub: API server, host registration and reconcilers, in one process on one TLS port.",
        discussion: """
            On its first start, the hub creates everything that it needs in the data directory: certificates, the \
            store, and admin.kubeconfig for kubectl. It can be killed at any moment, and continues at the next start.

              corbel serve --data-dir /var/lib/corbel --listen 0.0.0.0:7443 \\
                --tls-san hub.example.com
              kubectl --kubeconfig /var/lib/corbel/admin.kubeconfig get edgehosts

            With --store, several hubs share the objects in an etcd cluster. Each has its own data directory:

              corbel serve --data-dir /var/lib/corbel --listen 0.0.0.0:7443 \\
                --tls-san hub.example.com --advertise-address 10.0.0.11:7443 \\
                --store etcd://10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 \\
                --store-ca etcd-ca.pem --store-cert corbel.pem --store-key corbel.key
            """)

    @Option(name: .customLong("data-dir"), help: "The directory for all files of the hub.", completion: .directory)
    var dataDirectory: String

    @Option(help: "The address and port to listen on. With port 0, the system chooses one.")
    var listen = "127.0.0.1:7443"

    @Option(
        help: "A shared store: etcd://HOST:PORT,HOST:PORT, then /PREFIX if its keys do not begin with /corbel.",
        transform: { try EtcdAddress($0) })
    var store: EtcdAddress?

    @OptionGroup var etcd: EtcdOptions

    @Option(
        name: .customLong("advertise-address"),
        help: ArgumentHelp(
            """
            The address at which the other hubs of a shared store reach this one. Hubs that have this option \
            copy missing system images from each other.
            """, valueName: "host:port"),
        transform: { try SocketEndpoint($0) })
    var advertisedAddress: SocketEndpoint?

    @Option(
        name: .customLong("tls-san"),
        help: """
            An additional name or address that clients and hosts use for the hub. May be repeated. If omitted, the \
            names from earlier starts remain.
            """)
    var alternativeNames: [String] = []

    @OptionGroup var oidc: OIDCOptions

    @Option(
        name: .customLong("heartbeat-timeout"),
        help: ArgumentHelp(
            "The time without a heartbeat after which a host is unreachable, such as 90s. (default: 5m)",
            valueName: "duration"),
        transform: { try DurationArgument($0) })
    var heartbeatTimeout = DurationArgument(.seconds(300))

    @Option(
        name: .customLong("image-rate"),
        help: ArgumentHelp(
            "The bandwidth for sending system images to all hosts together, in Mbit/s. (default: no limit)",
            valueName: "number"))
    var imageRate: Double?

    @Option(
        name: .customLong("image-rate-per-site"),
        help: ArgumentHelp(
            "The bandwidth for sending system images to the hosts of each cluster, in Mbit/s. (default: no limit)",
            valueName: "number"))
    var imageRatePerSite: Double?

    @Option(
        name: .customLong("log-level"), help: "The log level: trace, debug, info, notice, warning, error or critical.")
    var logLevel = "notice"

    @Flag(
        name: .customLong("end-with-input"),
        help: "Exit when standard input is closed, so that the hub never outlives its parent process.")
    var endsWithInput = false

    public init() {}

    private var level: Logger.Level {
        get throws {
            guard let level = Logger.Level(rawValue: logLevel) else {
                let allowed = Logger.Level.allCases.map(\.rawValue).joined(separator: ", ")
                throw ValidationError("--log-level: \"\(logLevel)\" is not one of \(allowed)")
            }
            return level
        }
    }

    public func validate() throws {
        guard Self.heartbeatTimeouts.contains(heartbeatTimeout.duration) else {
            throw ValidationError("--heartbeat-timeout: \(heartbeatTimeout) is not between 1s and 7d")
        }
        for (option, rate) in [("--image-rate", imageRate), ("--image-rate-per-site", imageRatePerSite)] {
            guard let rate, !Self.imageRates.contains(rate) else { continue }
            throw ValidationError("\(option): \(rate) is not between 0.1 and 100000 Mbit/s")
        }
        guard !dataDirectory.isEmpty else { throw ValidationError("--data-dir: must not be empty") }
        _ = try level
        _ = try ListenAddress(listen)
        if let store { try etcd.validate(store, option: "--store") }
        guard let advertisedAddress else { return }
        guard store != nil else { throw ValidationError("--advertise-address: requires --store") }
        guard advertisedAddress.port > 0, !["0.0.0.0", "::"].contains(advertisedAddress.host) else {
            throw ValidationError(
                "--advertise-address: \(advertisedAddress) is not an address at which others reach this machine, such "
                    + "as 10.0.0.11:7443")
        }
    }

    /// From one second, for tests, to a week, for a link that is rarely up.
    private static let heartbeatTimeouts: ClosedRange<Duration> = .seconds(1)...(.seconds(604_800))
    private static let imageRates = 0.1...100_000

    public func run() async throws {
        try await serve(from: CommandContext.process.absolute(dataDirectory))
    }

    private func serve(from dataDirectory: String) async throws {
        if endsWithInput { ParentMonitor.exitWhenInputCloses() }
        let address = try ListenAddress(listen)
        var logger = Logger(label: "corbel")
        logger.logLevel = try level
        let context = CommandContext.process
        try await context.files.makeDirectory(dataDirectory, mode: 0o700)
        let server = HubServer(
            .init(
                dataDirectory: dataDirectory, host: address.host, port: address.port,
                alternativeNames: alternativeNames,
                heartbeatTimeout: heartbeatTimeout.duration, version: CorbelVersion.current,
                sharesStore: store != nil, advertisedAddress: advertisedAddress, imageRate: imageRate,
                imageRatePerSite: imageRatePerSite),
            files: context.files, time: context.time, random: context.random,
            rehearser: ProgramRehearser(program: try CurrentExecutable.path(), commands: SubprocessRunner()),
            provider: try await oidc.provider(in: context, logger: logger), logger: logger)
        try await FileLock(directory: dataDirectory).hold {
            try await server.prepare()
            if let store {
                try await SignalCancellation.run { [logger] in
                    try await serve(server, from: store, dataDirectory, in: context, logger)
                }
                return
            }
            try await server.checkStore()
            let store = try SQLiteStore(directory: dataDirectory)
            // If closing fails, the next start finds the log next to the database, and nothing is lost.
            defer { try? store.close() }
            try await SignalCancellation.run { try await server.run(store: store, onReady: { sayReady($0) }) }
        }
    }

    /// Serves until the store is migrated away, the hubs' shared record changes, or etcd is restored from a
    /// snapshot.
    private func serve(
        _ server: HubServer, from address: EtcdAddress, _ dataDirectory: String, in context: CommandContext,
        _ logger: Logger
    ) async throws {
        try await etcd.withCluster(address, in: context) { cluster in
            let membership = SharedStore(
                address.text, dataDirectory: dataDirectory, files: context.files, time: context.time,
                random: context.random)
            let found = try await membership.join(try await cluster.store())
            let store = try await cluster.store(joinedBy: found)
            try await runTogether([
                { try await store.run(logger: logger) },
                { try await cluster.followFiles(logger: logger) },
                { try await server.run(store: store, onReady: { sayReady($0) }) },
                { try await membership.waitUntilLeft(store, joinedBy: found) },
            ])
        }
    }

    private func sayReady(_ ready: HubServer.Readiness) {
        ProcessTerminal().writeProgress(greeting(url: ready.url, kubeconfigPath: ready.kubeconfigPath))
    }

    func greeting(url: String, kubeconfigPath: String) -> String {
        // A hub that listens everywhere has this address only if its certificate names it for no other machine.
        let isUnnamed =
            url.hasPrefix("https://127.0.0.1:") && !listen.hasPrefix("127.0.0.1:") && advertisedAddress == nil
        let warning = "hosts and other machines cannot connect until --tls-san names the hub as they know it\n"
        return "serving on \(url)\n" + (isUnnamed ? warning : "")
            + "try: kubectl --kubeconfig \(kubeconfigPath) get namespaces\n"
    }
}

/// `HOST:PORT`, with an IPv6 address in brackets.
struct ListenAddress: Sendable, Hashable {
    var host: String
    var port: Int

    init(_ text: String) throws {
        guard let colon = text.lastIndex(of: ":"), let port = Int(text[text.index(after: colon)...]),
            (0...65535).contains(port)
        else { throw ValidationError("--listen: \"\(text)\" is not HOST:PORT, such as 127.0.0.1:7443 or [::1]:7443") }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
        guard !host.isEmpty else { throw ValidationError("--listen: \"\(text)\" has no host") }
        self.host = String(host)
        self.port = port
    }
}

import CorbelAPI
import Daemon
import Effects
import EffectsLinux
import Forecasts
import HubStorage
import Identity
public import Logging
import Networking
import StoreEtcd
import StoreSQLite
import Workers

/// Runs a ``HubServer`` with real files, clock and randomness, on the configured store.
public struct HubProcess: Sendable {
    private let configuration: HubConfiguration
    private let logger: Logger
    private let onReady: @Sendable (HubServer.Readiness) async -> Void
    private let files = LinuxFiles()
    private let time = SystemClock()
    private let random = SystemRandom()

    /// - Parameter onReady: Called once the hub accepts connections.
    public init(
        _ configuration: HubConfiguration, logger: Logger,
        onReady: @escaping @Sendable (HubServer.Readiness) async -> Void
    ) {
        self.configuration = configuration
        self.logger = logger
        self.onReady = onReady
    }

    /// Serves until the process receives a termination signal. Only one process at a time can use the data directory.
    ///
    /// The running executable must be `corbel`, which the hub starts again for rehearsals and as its workers.
    public func run() async throws {
        OpenFileLimit.raise()
        async let _: Void = Watchdog.run(check: EventLoops.ping)
        async let _: Void = HeapPages.trim(every: .seconds(20))
        try await files.makeDirectory(configuration.dataDirectory, mode: 0o700)
        let provider = try await configuration.oidc?.provider(files: files, time: time, logger: logger)
        let rehearser = ProgramRehearser(program: try CurrentExecutable.path(), commands: SubprocessRunner())
        var server = HubServer(
            configuration, files: files, time: time, random: random, rehearser: rehearser, provider: provider,
            logger: logger)
        let worker = [rehearser.program, HubWorker.command]
        server.environment.workers = Workers(commandLine: worker)
        server.environment.backgroundWorkers = Workers(commandLine: worker + ["--background"])
        try await FileLock(directory: configuration.dataDirectory).hold { [server] in
            try await server.prepare()
            if let etcd = configuration.etcd {
                try await SignalCancellation.run { try await serve(server, from: etcd) }
            } else {
                try await serveFromSQLite(server)
            }
        }
    }

    private func serveFromSQLite(_ server: HubServer) async throws {
        try await server.checkStore()
        let store = try SQLiteStore(directory: configuration.dataDirectory)
        // If closing fails, SQLite recovers from its write-ahead log at the next start.
        defer { try? store.close() }
        try await migration(of: server).run(on: store)
        try await SignalCancellation.run { try await server.run(store: store, onReady: onReady) }
    }

    private func migration(of server: HubServer) -> DataMigration {
        DataMigration(of: configuration.storage, in: server.environment.directory) { [logger] message in
            logger.notice("\(message)")
        }
    }

    /// Serves until the store is migrated away, the hubs' shared record changes, or etcd is restored from a snapshot.
    private func serve(_ server: HubServer, from etcd: EtcdConfiguration) async throws {
        try await etcd.connect(files: files, time: time) { cluster in
            let membership = SharedStore(etcd.address.text, directory: server.environment.directory)
            // The backup needs the shared keys, and the migration changes the record.
            _ = try await membership.join(try await cluster.store())
            try await migration(of: server).run(on: try await cluster.store())
            let record = try await membership.join(try await cluster.store())
            let store = try await cluster.store(joinedBy: record)
            // A newer hub's fence stops only the hubs that have joined before it.
            try await migration(of: server).check(try await cluster.store())
            let services: [NamedService?] = [
                .cancelling("etcd certificate") { try await cluster.reloadCertificate(logger: logger) },
                .cancelling("etcd watch") { try await store.run(logger: logger) },
                .cancelling("store membership") { try await membership.watchRecord(store, joinedBy: record) },
                .cancelling("hub") { try await server.run(store: store, onReady: onReady) },
            ]
            try await runServices(services, logger: logger)
        }
    }
}

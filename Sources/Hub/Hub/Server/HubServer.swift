public import APIServer
import Audit
import Components
import Console
import CorbelAPI
import Daemon
public import Effects
public import Forecasts
import HTTPServer
import History
import HubRegistry
import HubStorage
public import Identity
public import Logging
import ResourceClient
public import ResourceStore
import SiteGateway
import Synchronization

/// The management plane in one process: API server, registration, health checks and background work.
public struct HubServer: Sendable {
    /// How to reach a hub that has started.
    public struct Readiness: Sendable {
        public var url: String
        public var kubeconfigPath: String
        /// The one-time code for the console's setup page; `nil` if the hub has an administrator.
        public var setupCode: String?
    }

    var environment: HubEnvironment

    /// - Parameters:
    ///   - rehearser: Rehearses updates before they are approved; without it, updates have no forecast.
    ///   - provider: The OpenID Connect provider whose users are accepted, in addition to the hub's own.
    public init(
        _ configuration: HubConfiguration, files: any FileStore, time: any TimeSource, random: any RandomSource,
        plugins: [any AdmissionPlugin] = [], rehearser: (any UpdateRehearser)? = nil, provider: OIDCProvider? = nil,
        logger: Logger
    ) {
        environment = HubEnvironment(
            configuration: configuration, files: files, time: time, random: random, plugins: plugins,
            rehearser: rehearser, provider: provider, logger: logger,
            providers: HubEnvironment.remoteProviders(
                at: configuration.destinations, files: files, time: time, random: random))
    }

    /// The user as which the server itself and its reconcilers act.
    public static let systemUser = UserInfo(name: "system:corbel", groups: [UserInfo.mastersGroup])

    /// Creates the data directory, or checks it. Call this before opening the store in it.
    public func prepare() async throws { try await environment.directory.prepare() }

    /// Checks that the SQLite store of a hub that has served before still exists. Call this after ``prepare()``, and
    /// before opening the store.
    ///
    /// - Throws: `invalid` if the store is gone: an empty one in its place would forget every host and cluster.
    func checkStore() async throws { try await environment.directory.checkStore() }

    /// Serves until it is cancelled, then shuts down gracefully.
    public func run(store: any ResourceStore, onReady: @escaping @Sendable (Readiness) async -> Void) async throws {
        try await HubRecord.requireServing(from: store, named: "sqlite:\(environment.configuration.dataDirectory)")
        var server = self
        while true {
            let port = Mutex(server.environment.configuration.port)
            do {
                return try await server.serve(from: store) { ready in
                    port.withLock { $0 = ServerURL(root: ready.url)?.port ?? $0 }
                    await onReady(ready)
                }
            } catch is KeyRotationService.KeysChanged {
                // The system may have chosen it.
                server.environment.configuration.port = port.withLock { $0 }
                environment.logger.notice("starting again with other keys")
            }
        }
    }

    private func serve(
        from store: any ResourceStore, onReady: @escaping @Sendable (Readiness) async -> Void
    ) async throws {
        let hub = try await HubComponents(opening: store, in: environment)
        let api = HubAPI(hub)
        let runsControllers = environment.configuration.runsControllers
        let reserve = DiskReserve(directory: environment.directory, logger: environment.logger)
        var dispatcher = try api.makeHandler()
        if runsControllers { dispatcher = try await ConsoleDispatcher(hub, api: dispatcher, fleet: api.fleet.index) }
        let limited = AnonymousLimitHandler(next: DiskReserve.Handler(reserve: reserve, next: dispatcher))
        let handler = MetricsHandler(
            ServiceProxy(api.gateway, next: limited), metrics: api.metrics,
            time: environment.time)
        let listener = try await HubListener(hub, handler: handler, custom: api.administration.certificates)
        // Services stop in reverse order: the HTTP server before what handles requests, and the audit log last.
        var services: [NamedService?] = [
            .cancelling("audit log", hub.audit.run),
            .cancelling("access control") { try await hub.access.run(hub.client) },
            .cancelling("watch timers", hub.server.run), .cancelling("object index", hub.index.run),
            .cancelling("disk reserve", reserve.run),
            .cancelling("administration", api.administration.run),
            .cancelling("timelines", hub.timeline.run), .cancelling("traffic", hub.traffic.run),
            .cancelling("forecast requests", api.forecastRequests.run),
            .cancelling("site gateway", api.gateway.run), .cancelling("patches", hub.patches.run),
        ]
        if runsControllers {
            services += [.cancelling("fleet metrics", api.fleet.run)] + (try hub.backgroundServices())
        } else {
            environment.logger.warning("the controllers and the console are off; restart without --no-controllers")
        }
        services.append(.cancelling("HTTP server", listener.server.run))
        services.append(.cancelling("serving certificate") { try await listener.announceAndRenew(onReady) })
        try await hub.runtime.adoptingPeriodicWork { try await run(services) }
    }

    /// Runs `services` until the task is cancelled. It is an error if one of them returns earlier.
    private func run(_ services: [NamedService?]) async throws {
        do {
            try await runServices(services, logger: environment.logger)
        } catch let error where Task.isCancelled {
            // The hub tolerates being killed, so an incomplete shutdown is no failure.
            environment.logger.debug("the hub has shut down", metadata: ["error": "\(error)"])
            throw CancellationError()
        }
        throw StatusError(.internalError, "a component of the hub stopped unexpectedly; see the log for details")
    }

    /// Returns a privileged client for `store` that bypasses the hub's admission plugins.
    static func client(
        of store: any ResourceStore, index: ObjectIndex? = nil, time: any TimeSource, random: any RandomSource,
        version: String
    ) -> any ResourceClient {
        APIServer(
            .init(registry: .hub, authorizer: MastersAuthorizer(), version: version), store: store, index: index,
            clock: time,
            random: random
        ).client(as: systemUser)
    }
}

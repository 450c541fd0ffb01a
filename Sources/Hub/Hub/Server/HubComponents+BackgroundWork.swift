import APIServer
import Alerts
import Components
import CorbelAPI
import Daemon
import Effects
import EffectsLinux
import History
import HostRegistration
import HubRegistry
import HubStorage
import Notifications
import PKI
import Provisioning
import ResourceClient
import ResourceStore

extension HubComponents {
    /// Returns the services that work without a request, in the order in which they start.
    func backgroundServices() throws -> [NamedService?] {
        let housekeeping = try makeHousekeeping()
        // Of the hubs that share a store, only the leader does the housekeeping.
        let isShared = environment.configuration.sharesStore
        let controllers = makeControllers(leading: isShared ? housekeeping : nil)
        let feed = SessionFeed(
            sessions, heartbeatTimeout: environment.configuration.heartbeatTimeout, client: client,
            time: environment.time, logger: environment.logger)
        return [
            .cancelling("host sessions", feed.run),
            replica.map { NamedService.cancelling("blob replication", $0.run) },
            .cancelling("heartbeat monitor") { try await heartbeats.run() },
            isShared ? nil : .cancelling("housekeeping", housekeeping.run),
            .signalling("controllers") { try await controllers.run(until: $0) },
        ]
    }

    private func makeControllers(leading housekeeping: Housekeeping?) -> HubControllers {
        let (time, logger) = (environment.time, environment.logger)
        return HubControllers(
            client: client, rehearser: environment.rehearser, registry: registry,
            patches: UpdatePatches(
                patches, ownHost: environment.configuration.ownHost, client: client, time: time, logger: logger),
            resolver: resolver,
            resolutions: ResolutionRecords(
                store: store, resolver: resolver, release: environment.configuration.version),
            catalogs: CatalogSync(client: client, importer: importer, time: time, logger: logger),
            notifier: makeNotifier(),
            provision: {
                try await HubProvisioning(
                    client: client, access: resolver.providers, random: environment.random, logger: logger,
                    describe: { try await assignment() }
                ).run()
            },
            housekeeping: housekeeping, runtime: runtime, time: time, random: environment.random, logger: logger)
    }

    private func makeNotifier() -> Notifier {
        let configuration = environment.configuration
        let sender = CurlSender(
            policy: configuration.destinations,
            directory: configuration.dataDirectory + "/notifications", files: environment.files,
            commands: SubprocessRunner())
        return Notifier(client: client, sender: sender, time: environment.time, logger: environment.logger)
    }

    private func makeHousekeeping() throws -> Housekeeping {
        let (time, logger) = (environment.time, environment.logger)
        let hostKeys: @Sendable () async throws -> Void = {
            try await runPeriodically(
                to: "reconcile the claims on hosts' keys", every: .seconds(86_400), time: time, logger: logger,
                HostKeyClaims(store: store, client: client).reconcile)
        }
        return Housekeeping(
            monitor: heartbeats, collector: GarbageCollector(server: server, logger: logger),
            compactor: HistoryCompactor(store: store, time: time, logger: logger),
            events: EventCleaner(client: client, time: time, logger: logger),
            signingRequests: SigningRequestCleaner(client: client, time: time, logger: logger),
            hostRequests: HostRequestCleaner(client: client, time: time, logger: logger),
            clientCertificates: ClientCertificateSigner(
                ca: keys.nextCA ?? keys.ca, client: client, time: time, random: environment.random, logger: logger),
            revisions: RevisionSigner(
                client: client, key: try keys.revisionSigner.verifier, time: time, logger: logger,
                records: PrivateRecords(store: store, prefix: "/.signed-revisions/")),
            tenants: TenantController(
                client: client, usage: TenantUsage(store: store, client: client, storage: quotas), time: time,
                logger: logger),
            blobs: {
                try await BlobCollector(
                    registry: registry, client: client, imageRetention: environment.configuration.imageRetention
                ).run(time: time, logger: logger)
            },
            timelines: timeline.copyNotifications,
            scans: [
                ArchiveChecker(registry: registry, client: client, time: time, logger: logger).run,
                HistoryArchiver(client: client, registry: registry, time: time, logger: logger).run, hostKeys,
            ],
            waitForHosts: {
                let hosts = (try? await store.count(EdgeHost.definition, startingWith: "")) ?? 0
                try await time.sleep(for: .seconds(hosts / 100))
            })
    }
}

import ClusterControllers
import ControlLoop
import ControllerRuntime
import CorbelAPI
import Effects
import Logging
import PKI
import Providers
import Provisioning
import ResourceClient

/// Runs the site's reconcilers on the one control-plane host that holds the site's lease, and the link that copies spec
/// from the hub and status to it. A site continues without the link when it is down.
struct SiteLeader: Sendable {
    static let lease = Lease.key(namespace: "kube-system", name: "corbel-controllers")

    let registration: HostRegistrationRecord
    let effects: HostEffects
    let hub: HubLink
    let access: SiteAccess
    let leadership: SiteLeadership
    let holder: EndpointHolder
    /// Loads the content of a layer.
    let layerContent: @Sendable (BlobReference) async throws -> [UInt8]
    let logger: Logger

    /// Runs until it is cancelled. Does nothing on other than control-plane hosts.
    func run() async throws { try await runTogether([holder.run, campaign]) }

    /// Takes part in the leader election whenever the host is a control-plane host and has not withdrawn.
    private func campaign() async throws {
        while true {
            if let certificate = await currentCertificate(), let site = try? await access.administrator(),
                let withdrawal = leadership.enterElection(at: effects.time.uptime)
            {
                defer { leadership.leaveElection() }
                try await runTogether([
                    { try await elect(site, until: withdrawal) }, { try await untilReplaced(certificate) },
                ])
            }
            try await effects.time.sleep(for: .seconds(5))
        }
    }

    /// Returns when a renewal has replaced the certificate, or a reset has removed it. A client keeps its certificate,
    /// so it would lose the lease for good once that expires.
    private func untilReplaced(_ certificate: [UInt8]) async throws {
        while await currentCertificate() == certificate { try await effects.time.sleep(for: .seconds(5)) }
    }

    private func currentCertificate() async -> [UInt8]? { try? await access.administratorCertificate() }

    private func elect(_ site: any ResourceClient, until withdrawal: Signal) async throws {
        let election = LeaderElector(
            LeaderElection.Configuration(identity: registration.name, lease: Self.lease), client: site,
            time: effects.time, random: effects.random, logger: logger)
        try await election.run(until: withdrawal) { transitions in
            leadership.startTerm(SiteLeadership.Term(number: transitions, site: site))
            defer { leadership.endTerm() }
            // Only the lease ends a term. Otherwise one failed request would take the site's endpoint down.
            try await keepRunning("site controllers", time: effects.time, logger: logger) {
                try await lead(site, LeadershipTerm(transitions: transitions))
            }
        }
    }

    private func lead(_ site: any ResourceClient, _ term: LeadershipTerm) async throws {
        // The leader may be the first host with another version of Corbel.
        try await SiteKinds(site: site, logger: logger).define()
        let runner = ControllerRunner(
            client: site, reconcilers: Reconcilers.site(term: term), time: effects.time, random: effects.random,
            name: "corbel-site", logger: logger, reading: Reconcilers.siteQueries,
            layerContent: { blob in
                // No reconciler can apply a layer before it has the content.
                try await SiteRoles.restrictViewers(before: blob, in: registration.namespace, at: site)
                return try await layerContent(blob)
            })
        let publisher = JoinPublisher(
            namespace: registration.namespace, address: access.directory.ownServer.host, effects: effects, site: site,
            logger: logger)
        let policy = EditPolicyPublisher(namespace: registration.namespace, site: site, access: access, logger: logger)
        let endpoint = EndpointPublisher(
            host: registration.key, site: site,
            hub: { await hub.cachingClient() }, directory: access.directory, effects: effects, logger: logger)
        try await runTogether([
            runner.run, { try await runLink(site) }, publisher.run, policy.run, endpoint.run,
            NodeAccess(namespace: registration.namespace, site: site, time: effects.time, logger: logger).run,
            { try await keepRunning("provisioning", time: effects.time, logger: logger) { try await provision(site) } },
        ])
    }

    private func provision(_ site: any ResourceClient) async throws {
        let factory = ProviderFactory(
            files: effects.files, commands: effects.commands, time: effects.time, random: effects.random,
            httpClient: { try await hub.externalClient($0, of: $1) })
        let providers = ProviderAccess(time: effects.time) { try factory.make($0, credentials: $1) }
        try await SiteProvisioning(namespace: registration.namespace, site: site, access: providers, logger: logger)
            .run()
    }

    /// Compares the site with the hub's objects in the cache every few seconds, and as soon as one of them changes,
    /// until it is cancelled.
    private func runLink(_ site: any ResourceClient) async throws {
        var link = SiteLink(namespace: registration.namespace, site: site, time: effects.time)
        link.isSuperseded = { $0.supersedes(hub.assignment, hostCA: registration.caBundle.text) }
        var errors = RepeatedErrors()
        var hasRoles = false
        while true {
            // A policy of the site may refuse the roles, and perhaps only an update by this leader changes it.
            if !hasRoles {
                _ = await attempt("roles", &errors) {
                    try await SiteRoles.write(to: site)
                    hasRoles = true
                }
            }
            let (client, changes) = (await hub.cachingClient(), hub.session.value.cache.changes)
            link.revisionKey = await hub.revisionKey
            let issuer = AccessIssuer(
                namespace: registration.namespace, site: site, hub: client, time: effects.time, logger: logger)
            let pauses = [
                await attempt("link", &errors) { try await link.exchange(with: client) },
                await attempt("access", &errors) { try await issuer.pass() },
            ]
            // Changes come in bursts.
            try await effects.time.sleep(for: max(.milliseconds(500), pauses[0], pauses[1]))
            try await hub.session.sleep(for: .seconds(4), orUntilChangeAfter: changes, time: effects.time)
        }
    }

    /// Runs `body` and logs its error; the next exchange retries it. Returns the server's `Retry-After`, or zero.
    private func attempt(
        _ operation: String, _ errors: inout RepeatedErrors, _ body: () async throws -> Void
    ) async -> Duration {
        do {
            try await body()
            errors.clear(for: operation)
            return .zero
        } catch {
            let failure = error as? StatusError
            let isNew = failure.map { errors.isNew($0, of: operation) } ?? false
            logger.log(
                level: isNew ? .warning : .debug, "an operation of the site's leader failed",
                metadata: ["operation": "\(operation)", "error": "\(failure?.message ?? "\(error)")"])
            return failure?.retryAfter ?? .zero
        }
    }
}

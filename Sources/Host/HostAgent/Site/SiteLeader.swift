import ControlLoop
import ControllerRuntime
import CorbelAPI
import Effects
import ClusterControllers
import Logging
import ResourceClient

/// Runs the site's reconcilers on the one control-plane host that holds the site's lease, and the link that carries
/// intent down and observations up. A site continues without the link when it is down.
struct SiteLeader: Sendable {
    static let lease = Lease.key(namespace: "kube-system", name: "corbel-controllers")

    let registration: HostRegistrationRecord
    let effects: HostEffects
    let hub: HubLink
    let access: SiteAccess
    let leadership: SiteLeadership
    let holder: EndpointHolder
    let logger: Logger

    /// Runs until it is cancelled. Does nothing while the host is no control-plane host.
    func run() async throws { try await runTogether([holder.run, standForElection]) }

    /// Takes part in the leader election whenever the host is a control-plane host and has not withdrawn.
    private func standForElection() async throws {
        while true {
            if let site = try? await access.administrator(),
                let withdrawal = leadership.enterElection(at: effects.realTime.uptime)
            {
                defer { leadership.leaveElection() }
                try await runTogether([{ try await elect(site, until: withdrawal) }, untilHostLeaves])
            }
            try await effects.time.sleep(for: .seconds(5))
        }
    }

    /// Returns when the host has lost its kubeconfig through a reset, and with it the right to lead.
    private func untilHostLeaves() async throws {
        while try await access.isControlPlaneHost() { try await effects.time.sleep(for: .seconds(5)) }
    }

    private func elect(_ site: any ResourceClient, until withdrawal: Signal) async throws {
        let election = LeaderElector(
            LeaderElection.Configuration(identity: registration.name, lease: Self.lease), client: site,
            time: effects.realTime, random: effects.random, logger: logger)
        try await election.run(until: withdrawal) { transitions in
            leadership.begin(SiteLeadership.Term(number: transitions, site: site))
            defer { leadership.endTerm() }
            // Only the lease ends a term. Otherwise one failed request would take the site's endpoint down.
            try await keepRunning("the site's controllers", time: effects.time, logger: logger) {
                try await lead(site, LeadershipTerm(transitions: transitions))
            }
        }
    }

    private func lead(_ site: any ResourceClient, _ term: LeadershipTerm) async throws {
        // The leader may be the first host with another version of Corbel.
        try await SiteKinds(site: site, logger: logger).define()
        let runner = ControllerRunner(
            client: site, reconcilers: Reconcilers.site(term: term), time: effects.time, random: effects.random,
            name: "corbel-site", logger: logger, reading: ClusterUpdateReconciler.probedObjects)
        let publisher = JoinPublisher(namespace: registration.namespace, effects: effects, site: site, logger: logger)
        try await runTogether([runner.run, { try await runLink(site) }, publisher.run])
    }

    /// Exchanges with the hub whenever the link is up, until it is cancelled.
    private func runLink(_ site: any ResourceClient) async throws {
        var link = SiteLink(namespace: registration.namespace, site: site, time: effects.time)
        var refusals = LoggedRefusals()
        var hasRoles = false
        while true {
            // A policy of the site may refuse the roles, and perhaps only an update by this leader changes it.
            if !hasRoles {
                _ = await noting("roles", &refusals) {
                    try await SiteRoles.write(to: site)
                    hasRoles = true
                }
            }
            // The client changes with every renewal of the host's certificate.
            let client = await hub.client()
            link.revisionKey = await hub.revisionKey
            let issuer = AccessIssuer(
                namespace: registration.namespace, site: site, hub: client, time: effects.realTime, logger: logger)
            let pauses = [
                await noting("link", &refusals) { try await link.exchange(with: client) },
                await noting("access", &refusals) { try await issuer.pass() },
            ]
            try await effects.time.sleep(for: max(.seconds(5), pauses[0], pauses[1]))
        }
    }

    /// Carries out a part of an exchange; a failed part is retried with the next exchange. Returns how long a server
    /// asks not to be contacted.
    private func noting(
        _ part: String, _ refusals: inout LoggedRefusals, _ body: () async throws -> Void
    ) async -> Duration {
        do {
            try await body()
            refusals.end(of: part)
            return .zero
        } catch {
            let failure = error as? StatusError
            let isNews = failure.map { refusals.isNews($0, of: part) } ?? false
            logger.log(level: isNews ? .warning : .debug, "\(part): \(failure?.message ?? "\(error)")")
            return failure?.retryAfter ?? .zero
        }
    }
}

/// Refusals that a server repeats with every attempt, and failures of the host itself. Each is logged as a warning
/// once, and again if its message changes.
struct LoggedRefusals: Sendable {
    private var words: [String: String] = [:]

    /// Whether an error has not been logged yet. An unreachable server or a conflict never counts: the next attempt may
    /// succeed.
    mutating func isNews(_ error: any Error, of part: String) -> Bool {
        if let error = error as? StatusError, error.isTransient || error.reason == .conflict { return false }
        let message = "\(error)"
        guard words[part] != message else { return false }
        words[part] = message
        return true
    }

    /// Records that a part has succeeded.
    mutating func end(of part: String) { words[part] = nil }
}

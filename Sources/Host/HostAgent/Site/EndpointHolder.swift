import APIMachinery
import CorbelAPI
import Effects
import HostStateMachine
import Logging
import ResourceClient

/// Holds the address that the site's kubeconfigs name, on the host that leads the site, so that clients outside the
/// site reach an API server that is up, whichever hosts are.
///
/// An endpoint that is a DNS name or a host's own address needs no holder. An address that a foreign device has, such
/// as a load balancer, is left to it, unless a leader has held the address before: from then on it belongs to the
/// site.
struct EndpointHolder: Sendable {
    /// The annotation on the lease of the site's leaders with the address that one of them has taken.
    static let annotation = "corbel.dev/endpoint"
    /// The annotation on that lease with the last term whose leader has taken and announced the address.
    static let termAnnotation = "corbel.dev/endpoint-term"
    /// The longest time for which a host that hands over keeps the address after its term.
    static let successorTimeout = Duration.seconds(4)
    /// The time between two checks of the endpoint.
    private static let interval = Duration.seconds(1)
    /// The time between two checks whether a foreign device still has the address.
    private static let conflictInterval = Duration.seconds(10)
    /// The time after which a leader adds and announces the address again. systemd-networkd removes an address that is
    /// not its own when it restarts or the cable is pulled, and an announcement may get lost.
    private static let refreshInterval = Duration.seconds(10)

    let namespace: String
    let ownAddress: String
    let effects: HostEffects
    let directory: SiteDirectory
    let leadership: SiteLeadership
    let logger: Logger

    private typealias Term = SiteLeadership.Term

    private var address: HeldAddress { HeldAddress(ownAddress: ownAddress, effects: effects, logger: logger) }

    /// Holds the endpoint while this host leads the site, and releases it afterwards. Runs until it is cancelled.
    func run() async throws {
        defer { leadership.endHolding() }
        var obstacle: String?
        var known: String?
        while !Task.isCancelled {
            // Also an address that an earlier agent has left. If this fails, two hosts may have the address, so it is
            // repeated until it succeeds.
            let failure = await address.release()
            if let failure, failure != known { logger.warning("cannot release the site's endpoint: \(failure)") }
            known = failure
            leadership.endHolding()
            let term = leadership.term
            if let term, let endpoint = await wanted(in: term, holding: nil) {
                let found = await findObstacle(to: endpoint.host, in: term)
                if let found, found != obstacle {
                    logger.warning("waiting until the address of the site's endpoint \(endpoint) is free: \(found)")
                }
                obstacle = found
                // The check takes time: another host may lead by now and have the address.
                if found == nil, leadership.beginHolding(in: term) {
                    try await hold(endpoint, in: term)
                    continue
                }
            } else {
                obstacle = nil
            }
            let pause = obstacle == nil ? Self.interval : Self.conflictInterval
            try await runTogether([
                { try await effects.realTime.sleep(for: pause) }, { await leadership.untilChange(from: term) },
            ])
        }
    }

    /// Returns what prevents taking an address. An address that belongs to the site is not probed: a former leader
    /// may still answer for it, and this host may not know that leader.
    private func findObstacle(to host: String, in term: Term) async -> String? {
        if await recorded(Self.annotation, in: term) == host { return nil }
        return await address.obstacle(to: host, besides: await directory.servers().map(\.host))
    }

    /// Returns an annotation of the lease; `nil` also if the site does not answer.
    private func recorded(_ annotation: String, in term: Term) async -> String? {
        do {
            return try await term.site.get(SiteLeader.lease).annotations[annotation]
        } catch {
            logger.debug("owner of the site's endpoint unknown: \((error as? StatusError)?.message ?? "\(error)")")
            return nil
        }
    }

    /// Records for later leaders that an address belongs to the site, and for the previous one that this host serves
    /// it. Returns whether it is recorded.
    private func record(_ host: String, in term: Term) async -> Bool {
        let annotations: JSONValue = [Self.annotation: .string(host), Self.termAnnotation: .string("\(term.number)")]
        do {
            _ = try await term.site.patch(
                SiteLeader.lease, .merge, ["metadata": ["annotations": annotations]], subresource: nil,
                WriteOptions(fieldManager: "corbel-agent"))
            return true
        } catch {
            logger.debug("the site's endpoint is not recorded yet: \((error as? StatusError)?.message ?? "\(error)")")
            return false
        }
    }

    /// Holds an endpoint until the term ends, or the site names another one. A host that hands over continues to
    /// serve it until its successor does.
    private func hold(_ endpoint: SocketEndpoint, in term: Term) async throws {
        logger.notice("holding the site's endpoint \(endpoint)")
        try await runTogether([
            { try await forward(from: endpoint) },
            {
                try await runTogether([
                    { try await keepAddress(of: endpoint, in: term) },
                    { try await untilSiteDrops(endpoint, in: term) },
                    { await leadership.untilChange(from: term) },
                ])
                if leadership.isWithdrawn { try await waitForSuccessor(of: term) }
            },
        ])
    }

    /// Takes the address, and again at intervals, until it is cancelled.
    private func keepAddress(of endpoint: SocketEndpoint, in term: Term) async throws {
        var isRecorded = false
        var known: String?
        while true {
            let failure = await address.take(endpoint.host)
            // The end of the term interrupts it, which is no failure.
            try Task.checkCancellation()
            if let failure, failure != known { logger.warning("cannot take the endpoint \(endpoint): \(failure)") }
            known = failure
            if failure == nil, !isRecorded, await record(endpoint.host, in: term) {
                isRecorded = true
                try await address.repeatAnnouncement(of: endpoint.host)
            }
            try await effects.realTime.sleep(for: isRecorded ? Self.refreshInterval : Self.interval)
        }
    }

    private func untilSiteDrops(_ endpoint: SocketEndpoint, in term: Term) async throws {
        repeat {
            try await effects.realTime.sleep(for: Self.interval)
        } while await wanted(in: term, holding: endpoint) == endpoint
    }

    /// Returns when the leader of a later term has the address, or after ``successorTimeout``.
    private func waitForSuccessor(of term: Term) async throws {
        try await runTogether([
            {
                while await recorded(Self.termAnnotation, in: term).flatMap({ Int($0) }) ?? 0 <= term.number {
                    try await effects.realTime.sleep(for: .milliseconds(100))
                }
            },
            {
                try await effects.realTime.sleep(for: Self.successorTimeout)
                logger.warning("no other host has taken the site's endpoint within \(Self.successorTimeout)")
            },
        ])
    }

    /// Returns the endpoint that a leader has to hold; `nil` if there is none. While the site does not answer, that
    /// is the endpoint that the host already holds.
    private func wanted(in term: Term, holding held: SocketEndpoint?) async -> SocketEndpoint? {
        do {
            // The site has no cluster before the pivot.
            let clusters = try await term.site.list(EdgeCluster.self, namespace: namespace)
            guard let given = clusters.first?.spec["network", "controlPlaneEndpoint"],
                let host = given["host"]?.stringValue, let ip = IPAddress(host), ip != IPAddress(ownAddress)
            else { return nil }
            let isHosts = await directory.servers().contains { IPAddress($0.host) == ip }
            return isHosts ? nil : SocketEndpoint(host: host, port: given["port"]?.intValue ?? 6443)
        } catch {
            logger.debug("the site's endpoint: \((error as? StatusError)?.message ?? "\(error)")")
            return held
        }
    }

    /// Forwards connections to the endpoint, until it is cancelled.
    private func forward(from endpoint: SocketEndpoint) async throws {
        while true {
            do {
                try await effects.balancer.forward(
                    from: endpoint, isVirtual: true, to: { [directory] in await directory.backends() },
                    onListening: { _ in })
            } catch let error as EffectError where error.code == .busy {
                logger.warning(
                    """
                    \(error.message); only this host's API server serves the site's endpoint, unless it runs with \
                    --permit-port-sharing=true
                    """)
                // Another attempt would succeed while that API server restarts, and then keep it from starting.
                return await Signal().wait()
            } catch let error as EffectError {
                logger.debug("the site's endpoint \(endpoint): \(error.message)")
            }
            try await effects.realTime.sleep(for: Self.interval)
        }
    }
}

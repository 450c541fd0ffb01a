import APIMachinery
import CorbelAPI
import Effects
import HostStateMachine
public import HostStorage
public import Logging
import ResourceClient

/// Holds the virtual IP of `controlPlaneEndpoint` on the site's leader, so that external clients reach a ready API
/// server whichever hosts are up.
///
/// `EndpointPolicy` decides. An address that a foreign device uses, such as a load balancer, is not acquired.
public struct EndpointController: Sendable {
    /// The lease's annotation with the address that a leader has acquired.
    static let annotation = "corbel.dev/endpoint"
    /// The annotation on that lease with the last term whose leader has acquired and announced the address.
    static let termAnnotation = "corbel.dev/endpoint-term"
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
    /// Returns whether the host's datastore member reports that it has no leader. A slow member reports nothing.
    let lacksQuorum: @Sendable () async -> Bool

    public init(
        namespace: String, ownAddress: String, effects: HostEffects, directory: SiteDirectory,
        leadership: SiteLeadership, logger: Logger, lacksQuorum: @escaping @Sendable () async -> Bool
    ) {
        self.namespace = namespace
        self.ownAddress = ownAddress
        self.effects = effects
        self.directory = directory
        self.leadership = leadership
        self.logger = logger
        self.lacksQuorum = lacksQuorum
    }

    private typealias Term = SiteLeadership.Term

    private var address: HeldAddress { HeldAddress(ownAddress: ownAddress, effects: effects, logger: logger) }

    /// Holds the endpoint while this host leads the site, and releases it afterwards. Runs until it is cancelled.
    func run() async throws {
        defer { leadership.endHolding() }
        var conflict: String?
        var lastFailure: String?
        var hasHeld = false
        while !Task.isCancelled {
            // This also releases an address that an earlier agent has left. It is retried until it succeeds, since two
            // hosts may have the address until then.
            // The only server keeps it, since no other host could take over.
            let keeps = await directory.isOnlyServer() && !hasHeld
            let failure = keeps ? nil : await address.release()
            if let failure, failure != lastFailure {
                logger.warning("cannot release the site's endpoint", metadata: ["error": "\(failure)"])
            }
            lastFailure = failure
            leadership.endHolding()
            let term = leadership.term
            if let term, let endpoint = await desiredEndpoint(in: term, holding: nil) {
                let found = await findConflict(for: endpoint.host, in: term)
                if let found, found != conflict {
                    logger.warning(
                        "waiting until the address of the site's endpoint is free",
                        metadata: ["endpoint": "\(endpoint)", "error": "\(found)"])
                }
                conflict = found
                // The check takes time: another host may lead by now and have the address.
                if found == nil, leadership.startHolding(in: term) {
                    hasHeld = true
                    try await hold(endpoint, in: term)
                    continue
                }
            } else {
                conflict = nil
            }
            let pause = conflict == nil ? Self.interval : Self.conflictInterval
            try await runTogether([
                { try await effects.time.sleep(for: pause) }, { await leadership.untilChange(from: term) },
            ])
        }
    }

    /// Returns the conflict that prevents acquiring the address.
    private func findConflict(for host: String, in term: Term) async -> String? {
        guard EndpointPolicy.needsProbe(of: host, recorded: await recorded(Self.annotation, in: term)) else {
            return nil
        }
        return await address.conflict(for: host, besides: await directory.servers().map(\.host))
    }

    /// Returns an annotation of the lease; `nil` also if the site is unreachable.
    private func recorded(_ annotation: String, in term: Term) async -> String? {
        do {
            return try await term.site.get(SiteLeader.lease).annotations[annotation]
        } catch {
            logger.debug("cannot read the leader's lease", metadata: ["error": "\(error)"])
            return nil
        }
    }

    /// Records the address in the lease for later leaders, and the term for the previous leader, which waits for it.
    /// Returns whether the write succeeded.
    private func record(_ host: String, in term: Term) async -> Bool {
        let annotations: JSONValue = [Self.annotation: .string(host), Self.termAnnotation: .string("\(term.number)")]
        do {
            _ = try await term.site.patch(
                SiteLeader.lease, .merge, ["metadata": ["annotations": annotations]], subresource: nil,
                WriteOptions(fieldManager: "corbel-agent"))
            return true
        } catch {
            logger.debug("cannot record the site's endpoint in the lease", metadata: ["error": "\(error)"])
            return false
        }
    }

    /// Holds an endpoint until `EndpointPolicy` says otherwise, or the site names another one.
    private func hold(_ endpoint: SocketEndpoint, in term: Term) async throws {
        logger.notice("holding the site's endpoint", metadata: ["endpoint": "\(endpoint)"])
        try await runTogether([
            { try await forward(from: endpoint) },
            {
                var next: Term? = term
                while let term = next {
                    try await runTogether([
                        { try await keepAddress(of: endpoint, in: term) },
                        { try await untilEndpointChanges(endpoint, in: term) },
                        { await leadership.untilChange(from: term) },
                    ])
                    try Task.checkCancellation()
                    if leadership.term?.number == term.number { return }
                    try await linger(at: endpoint, after: term)
                    next = leadership.term
                }
            },
        ])
    }

    /// Acquires the address and refreshes it, until it is cancelled.
    private func keepAddress(of endpoint: SocketEndpoint, in term: Term) async throws {
        var isRecorded = false
        var lastFailure: String?
        while true {
            let failure = await address.acquire(endpoint.host)
            // An interruption by the end of the term is not a failure.
            try Task.checkCancellation()
            if let failure, failure != lastFailure {
                logger.warning(
                    "cannot acquire the site's endpoint", metadata: ["endpoint": "\(endpoint)", "error": "\(failure)"])
            }
            lastFailure = failure
            if failure == nil, !isRecorded, await record(endpoint.host, in: term) {
                isRecorded = true
                try await address.repeatAnnouncement(of: endpoint.host)
            }
            try await effects.time.sleep(for: isRecorded ? Self.refreshInterval : Self.interval)
        }
    }

    private func untilEndpointChanges(_ endpoint: SocketEndpoint, in term: Term) async throws {
        repeat {
            try await effects.time.sleep(for: Self.interval)
        } while await desiredEndpoint(in: term, holding: endpoint) == endpoint
    }

    /// Returns when the host has to release the address, or leads again.
    private func linger(at endpoint: SocketEndpoint, after term: Term) async throws {
        let end = effects.time.uptime
        // Each source may hang, which must not delay the others.
        @Sendable func poll(every pause: Duration, announced: () async -> Int?, isCutOff: () async -> Bool) async throws
        {
            while await EndpointPolicy.lingers(
                after: term.number, situation(isCutOff: isCutOff()), announced: announced(),
                elapsed: effects.time.uptime - end)
            {
                try await effects.time.sleep(for: pause)
            }
        }
        let pause = leadership.isWithdrawn ? .milliseconds(100) : Self.interval
        let announced: @Sendable () async -> Int? = {
            await recorded(Self.termAnnotation, in: term).flatMap { Int($0) }
        }
        // The lease may be out of reach, or be that of a cluster that was restored elsewhere.
        let claimed: @Sendable () async -> Int? = {
            if leadership.isWithdrawn { return nil }
            return await address.isClaimed(endpoint.host) ? term.number + 1 : nil
        }
        try await runTogether([
            { try await poll(every: pause, announced: announced, isCutOff: { false }) },
            { try await poll(every: Self.interval, announced: { nil }, isCutOff: lacksQuorum) },
            { try await poll(every: pause, announced: claimed, isCutOff: { false }) },
            { await leadership.untilChange(from: nil) },
        ])
        guard leadership.term == nil, leadership.isWithdrawn,
            effects.time.uptime - end >= EndpointPolicy.successorTimeout
        else { return }
        logger.warning(
            "no other host has acquired the site's endpoint",
            metadata: ["timeout": "\(EndpointPolicy.successorTimeout.goNotation)"])
    }

    private func situation(isCutOff: Bool) async -> EndpointPolicy.Situation {
        if leadership.isWithdrawn { return .handsOver }
        guard await directory.hasAPIServer() else { return .cannotServe }
        if await directory.otherServers().isEmpty { return .isOnlyServer }
        return isCutOff ? .cannotServe : .missedRenewal
    }

    /// Returns the endpoint that a leader has to hold; `nil` if there is none. While the site is unreachable, returns
    /// `held`.
    private func desiredEndpoint(in term: Term, holding held: SocketEndpoint?) async -> SocketEndpoint? {
        do {
            // The site has no cluster before the pivot.
            let clusters = try await term.site.list(EdgeCluster.self, namespace: namespace)
            let hosts = await directory.servers().map(\.host) + [ownAddress]
            guard let host = EndpointPolicy.address(of: clusters.first, hosts: hosts),
                let port = clusters.first?.network?.controlPlaneEndpoint?.port
            else { return nil }
            return SocketEndpoint(host: host, port: port)
        } catch {
            logger.debug("cannot read the site's endpoint", metadata: ["error": "\(error)"])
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
                    "cannot balance the site's endpoint: the local API server must run with --permit-port-sharing=true",
                    metadata: ["error": "\(error.message)"])
                // Another attempt would succeed while that API server restarts, and then keep it from starting.
                return await Signal().wait()
            } catch let error as EffectError {
                logger.debug(
                    "cannot listen on the site's endpoint",
                    metadata: ["endpoint": "\(endpoint)", "error": "\(error.message)"])
            }
            try await effects.time.sleep(for: Self.interval)
        }
    }
}

import APIMachinery
import Components
public import CorbelAPI
import Effects
import HostStateMachine
public import HostStorage
public import Logging
import ResourceClient

/// Holds the virtual IP of `controlPlaneEndpoint` on the site's leader, so that external clients reach a ready API
/// server whichever hosts are up.
///
/// `EndpointPolicy` decides. An address that a foreign device uses, such as a load balancer, is not acquired.
/// The endpoints are those of the revision that this host runs, so they change with its update and with its rollback.
public struct EndpointController: Sendable {
    /// The lease's annotation with the addresses that a leader has acquired, separated by commas.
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
    /// Returns the endpoints of the host's settings.
    let served: @Sendable () async throws -> [APIEndpoint]

    public init(
        namespace: String, ownAddress: String, effects: HostEffects, directory: SiteDirectory,
        leadership: SiteLeadership, logger: Logger, lacksQuorum: @escaping @Sendable () async -> Bool,
        served: @escaping @Sendable () async throws -> [APIEndpoint]
    ) {
        self.namespace = namespace
        self.ownAddress = ownAddress
        self.effects = effects
        self.directory = directory
        self.leadership = leadership
        self.logger = logger
        self.lacksQuorum = lacksQuorum
        self.served = served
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
            if let term {
                let free = await freeEndpoints(in: term, holding: [], conflict: &conflict)
                // The check takes time: another host may lead by now and have the address.
                if !free.isEmpty, leadership.startHolding(in: term) {
                    hasHeld = true
                    try await hold(free)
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

    /// Returns the endpoints that a leader has to hold, apart from those that a foreign device has.
    ///
    /// - Parameter conflict: The last conflict, which is not logged again; afterwards, the current one.
    private func freeEndpoints(
        in term: Term, holding held: [SocketEndpoint], conflict: inout String?
    ) async -> [SocketEndpoint] {
        let known = conflict.take()
        var free: [SocketEndpoint] = []
        for endpoint in await desiredEndpoints(in: term, holding: held) {
            guard !held.contains(endpoint), let found = await findConflict(for: endpoint.host, in: term) else {
                free.append(endpoint)
                continue
            }
            conflict = found
            if found == known { continue }
            logger.warning(
                "waiting until the address of the site's endpoint is free",
                metadata: ["endpoint": "\(endpoint)", "error": "\(found)"])
        }
        return free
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

    /// Holds endpoints until `EndpointPolicy` says otherwise, or none is left. An address stays while another changes.
    private func hold(_ first: [SocketEndpoint]) async throws {
        let held = Observed(first)
        while let term = leadership.term, !held.value.isEmpty {
            let endpoints = held.value
            logger.notice("holding the site's endpoint", metadata: ["endpoint": "\(endpoints)"])
            _ = await address.release(keeping: endpoints.map(\.host))
            let forwarders = endpoints.map { endpoint -> @Sendable () async throws -> Void in
                { try await forward(from: endpoint) }
            }
            try await runTogether(
                forwarders + [
                    {
                        let next = try await lead(holding: endpoints, from: term)
                        held.change { $0 = next }
                    }
                ])
            try Task.checkCancellation()
        }
    }

    /// Returns the endpoints to hold next when they change, and none when the host has to release them.
    private func lead(holding endpoints: [SocketEndpoint], from first: Term) async throws -> [SocketEndpoint] {
        let changed = Observed<[SocketEndpoint]>([])
        var next: Term? = first
        while let term = next {
            try await runTogether([
                { try await keepAddresses(of: endpoints, in: term) },
                {
                    let wanted = try await change(of: endpoints, in: term)
                    changed.change { $0 = wanted }
                },
                { await leadership.untilChange(from: term) },
            ])
            try Task.checkCancellation()
            if leadership.term?.number == term.number { return changed.value }
            try await linger(at: endpoints[0], after: term)
            next = leadership.term
        }
        return []
    }

    /// Acquires the addresses and refreshes them, until it is cancelled.
    private func keepAddresses(of endpoints: [SocketEndpoint], in term: Term) async throws {
        let hosts = endpoints.map(\.host)
        var isRecorded = false
        var lastFailure: String?
        while true {
            var failure: String?
            for host in hosts { failure = await address.acquire(host) ?? failure }
            // An interruption by the end of the term is not a failure.
            try Task.checkCancellation()
            if let failure, failure != lastFailure {
                logger.warning(
                    "cannot acquire the site's endpoint", metadata: ["endpoint": "\(hosts)", "error": "\(failure)"])
            }
            lastFailure = failure
            if failure == nil, !isRecorded, await record(hosts.joined(separator: ","), in: term) {
                isRecorded = true
                try await address.repeatAnnouncement(of: hosts)
            }
            try await effects.time.sleep(for: isRecorded ? Self.refreshInterval : Self.interval)
        }
    }

    /// Waits until the host has to hold other endpoints, and returns those.
    private func change(of endpoints: [SocketEndpoint], in term: Term) async throws -> [SocketEndpoint] {
        var conflict: String?
        while true {
            try await effects.time.sleep(for: conflict == nil ? Self.interval : Self.conflictInterval)
            let free = await freeEndpoints(in: term, holding: endpoints, conflict: &conflict)
            if free != endpoints { return free }
        }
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

    /// Returns the endpoints that a leader has to hold. While the site is unreachable, returns `held`.
    private func desiredEndpoints(in term: Term, holding held: [SocketEndpoint]) async -> [SocketEndpoint] {
        do {
            // The site has no cluster before the pivot.
            guard let cluster = try await term.site.list(EdgeCluster.self, namespace: namespace).first else {
                return []
            }
            let hosts = await directory.servers().map(\.host) + [ownAddress]
            // Damaged settings must not take the endpoint away.
            let own = (try? await served()) ?? []
            return EndpointPolicy.virtual(among: own.isEmpty ? [cluster.currentEndpoint] : own, hosts: hosts).map {
                SocketEndpoint(host: $0.host ?? "", port: $0.port)
            }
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

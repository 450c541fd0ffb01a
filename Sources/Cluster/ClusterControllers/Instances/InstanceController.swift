public import ControlLoop
public import CorbelAPI

/// Decides which instances of one cluster its provider creates and deletes. See `docs/decisions/providers.md`.
///
///     Machine                             instance            step
///     has no instance name                                    store one
///     `requested`                         missing or off      create it, once the host's earlier instance is gone
///     `requested`                         on                  `created`
///     `created`, its Node is not ready    missing             `lost`, and its pool replaces the Machine
///     deleted, its HostMachine is gone    exists              delete it
///     deleted, its HostMachine is gone    missing             retire the host's name, then `deleted`
///     none                                exists              delete it, unless it is from before a restore
///
/// A pass lists the instances, then reads the objects without a cache, and the EdgeCluster last. A name is stored
/// before its instance is requested, so an instance that no Machine names is then certain to be unwanted.
public struct InstanceController: Sendable {
    /// A request to the provider.
    public enum Call: Sendable, Hashable {
        case create(InstanceRequest)
        case delete(Instance)

        var name: String {
            switch self {
            case .create(let request): request.name
            case .delete(let instance): instance.name
            }
        }
    }

    /// The result of a pass. Each mutation and each call is safe whether or not the others succeed.
    public struct Plan: Sendable {
        public var mutations: [Mutation]
        public var calls: [Call]
        /// The time until the next pass.
        public var delay: Duration
    }

    /// How long after its failure a request to create an instance may still take effect.
    public static let settlingTime = Duration.seconds(120)
    /// How long a provider may take to list a new instance.
    private static let listingDelay = Duration.seconds(60)
    private static let retryDelay = Duration.seconds(30)
    private static let callLimit = 4

    private let side: ClusterOwner
    private var absences = GracePeriods()
    /// The last call for each instance.
    private var results: [String: (error: ProviderError?, uptime: Duration)] = [:]

    public init(at side: ClusterOwner) { self.side = side }

    /// Whether a pass has to list the instances.
    public func usesProvider(for cluster: EdgeCluster) -> Bool {
        guard cluster.infrastructure != nil, !cluster.isRestored else { return false }
        if side == .site { return cluster.isAtSite && cluster.annotation(Annotation.deleting) == nil }
        if cluster.isMoving { return false }
        return cluster.isDeleting ? cluster.finalizers.contains(Finalizer.instances) : !cluster.isAtSite
    }

    /// Records the end of a call; `error` is `nil` if it has succeeded.
    public mutating func record(_ error: ProviderError?, of call: Call, uptime: Duration) {
        results[call.name] = (error, uptime)
    }

    /// - Parameters:
    ///   - found: The instances; `nil` if they were not listed.
    ///   - uptime: When the listing started.
    public mutating func plan(
        _ scope: ClusterScope, _ secret: ProvisioningSecret, found: Result<[Instance], ProviderError>?, now: Timestamp,
        uptime: Duration
    ) -> Plan {
        absences.advance(to: uptime)
        results = results.filter { uptime - $0.value.uptime < .seconds(3600) }
        guard let cluster = scope.edgeCluster else { return Plan(mutations: [], calls: [], delay: Self.retryDelay) }
        var pass = InstancePass(scope, cluster, secret, found: found, now: now)
        if side == .hub { pass.maintainFinalizer() }
        guard found != nil, usesProvider(for: cluster) else {
            let isIdle = side == .hub && pass.decision.isEmpty
            return Plan(mutations: pass.decision.mutations, calls: [], delay: .seconds(isIdle ? 300 : 5))
        }
        if side == .hub, cluster.isDeleting {
            deleteAll(&pass)
        } else if scope.cluster?.isPaused ?? (side == .site) || side == .hub && cluster.isPaused {
            pass.writeStatus(withInstances: false)
        } else {
            if pass.failure == nil { converge(&pass) }
            reportFailures(&pass)
            pass.writeStatus(withInstances: true)
            pass.ensureProviderObjects()
        }
        let isBusy = side == .hub || !pass.decision.isEmpty || !pass.decision.waits.isEmpty
        return Plan(
            mutations: pass.decision.mutations, calls: due(pass.calls, uptime: uptime),
            delay: pass.failure != nil ? Self.retryDelay : .seconds(isBusy ? 3 : 15))
    }

    /// Returns the calls to make now. Those that have waited longest go first, so that failures hold up no others.
    private func due(_ calls: [Call], uptime: Duration) -> [Call] {
        let last: (Call) -> Duration = { results[$0.name]?.uptime ?? .zero - Self.retryDelay }
        let due = calls.filter { uptime - last($0) >= Self.retryDelay }
        return Array(due.sorted { last($0) < last($1) }.prefix(Self.callLimit))
    }

    private func reportFailures(_ pass: inout InstancePass) {
        if let error = pass.failure { pass.wait(after: error, "cannot list the machines") }
        for call in pass.calls {
            guard let error = results[call.name]?.error else { continue }
            let verb = if case .create = call { "create" } else { "delete" }
            pass.wait(after: error, "cannot \(verb) \(call.name)")
        }
    }

    /// Deletes the instances of a deleted cluster, once its owner has stopped creating them.
    private mutating func deleteAll(_ pass: inout InstancePass) {
        let cluster = pass.cluster
        if pass.failure == nil, !cluster.isAtSite || cluster.members.isEmpty, pass.scope.cluster == nil {
            pass.delete(pass.instances)
            if pass.instances.isEmpty, absences.observe("all", for: Self.settlingTime) {
                pass.decision.removeFinalizer(Finalizer.instances, from: cluster)
            }
        }
        let errors: [ProviderError] = pass.calls.compactMap { results[$0.name]?.error }
        var status = cluster
        status.providerError = (pass.failure ?? errors.first).map { Wait.truncated($0.description) }
        if !cluster.isAtSite { status.setWaits([], by: InstancePass.author, now: pass.now) }
        pass.decision.updateStatus(status, from: cluster)
    }

    private mutating func converge(_ pass: inout InstancePass) {
        // Nothing is created that a deletion of the cluster would leave behind.
        guard side == .site || pass.cluster.finalizers.contains(Finalizer.instances) else { return }
        let unwanted = pass.unwanted
        pass.delete(unwanted)
        pass.retireRevokedAndLostHosts()
        for machine in pass.machines {
            var next = machine
            if let name = machine.instanceName {
                next.instanceState = state(of: machine, named: name, pass)
                if next.instanceState == .lost, machine.isDeleting { next.annotations[Annotation.hostIsDead] = "" }
                if next.instanceState == .deleted, !pass.retireHost(of: machine) { continue }
                pass.advance(next, named: name, after: unwanted)
            } else if machine.isDeleting {
                next.instanceState = .deleted
            } else {
                pass.assignInstance(to: &next)
            }
            pass.decision.update(next, from: machine)
        }
    }

    private mutating func state(of machine: Machine, named name: String, _ pass: InstancePass) -> InstanceState? {
        let (state, power) = (machine.instanceState, pass.power(of: name))
        if pass.isReleased(machine) {
            let period = machine.hostKey == nil ? Self.settlingTime : .zero
            return power == nil && absences.observe("released \(name)", for: period) ? .deleted : state
        }
        if state == .requested {
            let hasSucceeded = results[name].map { $0.error == nil } ?? false
            return power == .on || machine.hostKey != nil || hasSucceeded ? .created : state
        }
        if power == .on || power == .off { return .created }
        let isGone = absences.observe(name, for: Self.listingDelay)
        // The credentials of another account find nothing, while all machines run.
        return isGone && pass.scope.node(ofHost: machine.hostName)?.isReady != true ? .lost : state
    }
}

import ClusterControllers
import ControlLoop
import CorbelAPI

/// A provider whose requests take effect late, whether or not their sender is still alive, or has got a response.
struct SimulatedProvider: Sendable {
    struct VirtualMachine: Sendable {
        var name: String
        var host: Int
        var isFromHub: Bool
    }

    var instances: [VirtualMachine] = []
    var requests: [(call: InstanceController.Call, isFromHub: Bool, at: Timestamp)] = []
    /// The tokens that hosts have yet to use, and where.
    var tokens: [Int: (text: String, server: APIServerID)] = [:]
    /// The controller of each process, by its incarnation.
    var controllers: [Int: (controller: InstanceController, due: Timestamp)] = [:]
    var load: Load?
    /// The last instance that has used its token under each host's name, with the UID of the cluster at that time.
    var credentials: [String: (instance: String, cluster: String)] = [:]

    /// Pods that each need a worker. Only the autoscaler sees them.
    struct Load: Sendable {
        var pods: [Unstructured]
        var end: Timestamp
        /// The autoscaler of each process, by its incarnation.
        var autoscalers: [Int: Autoscaler] = [:]
    }
}

/// The provider of the first cluster, and the passes of its controllers.
extension SimulatedWorld {
    /// Returns a cluster with machine templates in place of its hosts.
    static func provisioned(_ cluster: EdgeCluster) -> EdgeCluster {
        var changed = cluster
        changed.infrastructure = InfrastructureSpec(json: [
            "provider": "Webhook", "endpoint": "https://provider", "credentialsFrom": ["name": "provider"],
        ])
        changed.pools = cluster.pools.map { original -> HostPool in
            var pool = original
            pool.hosts = []
            pool.machineTemplate = InstanceTemplate(json: ["image": "system", "network": "lan"])
            pool.minimum = original.role == .worker ? 1 : original.hosts.count
            pool.maximum = original.hosts.count
            if original.role == .worker {
                pool.labels["pool"] = "workers"
                pool.autoscaling = HostPool.Autoscaling(json: ["scaleDownAfter": "30s"])
            }
            return pool
        }
        return changed
    }

    mutating func stepProvider() {
        let now = now
        let due = provider.requests.filter { $0.at <= now }
        provider.requests.removeAll { $0.at <= now }
        for request in due { takeEffect(request.call, isFromHub: request.isFromHub) }
        if let incarnation = hubProcess?.incarnation {
            ensureProvisioningSecret()
            provision(from: .hub, incarnation)
        }
        for host in machines.indices {
            redeemToken(of: host)
            if let incarnation = siteProcesses[host]?.incarnation { provision(from: .site(host: host), incarnation) }
        }
        reportInstances()
    }

    private func provisioningSecret(at server: APIServerID) -> Secret? {
        self[server].get(Secret.self, namespace: Self.namespace, name: ObjectName.provisioning(sites[0].cluster))
    }

    private mutating func ensureProvisioningSecret() {
        let cluster = clusterAtHub(0)
        guard !cluster.uid.isEmpty, provisioningSecret(at: .hub) == nil else { return }
        var decision = Decision()
        ProvisioningSecret(of: cluster, hub: HubAssignment(json: ["url": "https://hub"]), stored: nil, newKey: "key")
            .ensure(for: cluster, stored: nil, &decision)
        for mutation in decision.mutations { _ = write(mutation, by: .hub, "provisioner") }
    }

    private mutating func provision(from id: ProcessID, _ incarnation: Int) {
        let (server, known) = (self.server(of: id), provider.controllers[incarnation])
        guard (known?.due ?? now) <= now, canReachServer(id),
            let secret = ProvisioningSecret(provisioningSecret(at: server))
        else { return }
        if id != .hub { autoscale(from: id, incarnation) }
        var controller = known?.controller ?? InstanceController(at: id == .hub ? .hub : .site)
        let own = provider.instances.filter { $0.name.hasPrefix(secret.owner) }
        var found: Result<[Instance], ProviderError> = .success(
            own.map { Instance(id: $0.name, name: $0.name, power: .on) })
        if let error = providerTimeout() { found = .failure(error) }
        let scope = ClusterScope(self[server].snapshot, namespace: Self.namespace, name: sites[0].cluster)
        let plan = controller.plan(scope, secret, found: found, now: wallClock(of: id.host), uptime: now - Self.start)
        for mutation in plan.mutations { _ = write(mutation, by: id, "provisioner") }
        for call in plan.calls {
            let (error, delay) = (providerTimeout(), rng.duration(.zero...(.seconds(20))))
            if error == nil || rng.bool(probability: 0.5) { provider.requests.append((call, id == .hub, now + delay)) }
            controller.record(error, of: call, uptime: now - Self.start)
        }
        // A real hub is woken by changes.
        provider.controllers[incarnation] = (controller, now + min(plan.delay, .seconds(30)))
    }

    /// Runs the autoscaler with `count` pods for four minutes, which end before a run checks for convergence.
    mutating func demandWorkers(_ count: Int) {
        log("pods need \(count) workers")
        var pod = Pod(namespace: Self.namespace, name: "")
        pod.spec = ["nodeSelector": ["pool": "workers"], "containers": [["ports": [["hostPort": 9999]]]]]
        pod.set(Condition(ConditionType("PodScheduled"), .isFalse, reason: "Unschedulable"), now: now)
        var load = SimulatedProvider.Load(pods: [], end: now + Duration.seconds(240))
        for index in 0..<max(count, 0) {
            pod.name = "load-\(index)"
            load.pods.append(Unstructured(pod))
        }
        provider.load = load
    }

    private mutating func autoscale(from id: ProcessID, _ incarnation: Int) {
        guard let load = provider.load, now < load.end, let cluster = clusterAtSite(0), Autoscaler.applies(to: cluster)
        else { return }
        var snapshot = self[server(of: id)].snapshot
        for pod in load.pods { snapshot.insert(pod) }
        let scope = ClusterScope(snapshot, namespace: Self.namespace, name: cluster.name)
        var autoscaler = load.autoscalers[incarnation] ?? Autoscaler()
        let mutations = autoscaler.plan(scope, now: wallClock(of: id.host), uptime: now - Self.start)
        provider.load?.autoscalers[incarnation] = autoscaler
        // Not the status: nothing would remove a wait after the load has ended.
        for case .update(let object) in mutations { _ = write(.update(object), by: id, "autoscaler") }
    }

    private mutating func providerTimeout() -> ProviderError? {
        guard now < networkIsLossyUntil, rng.bool(probability: 0.4) else { return nil }
        return ProviderError(.unavailable, "the request has timed out")
    }

    private mutating func takeEffect(_ call: InstanceController.Call, isFromHub: Bool) {
        switch call {
        case .create(let request):
            let document = try? JSONValue(parsing: Array(request.userData.drop { $0 != "{" }.utf8))
            guard !provider.instances.contains(where: { $0.name == request.name }), let corbel = document?["corbel"],
                let name = corbel["name"]?.stringValue, let host = index(of: name)
            else { return }
            machines[host].rename(to: name, in: sites[0].cluster)
            log("the provider creates \(machines[host].name) for the \(isFromHub ? "hub" : "site")")
            provider.instances.append(.init(name: request.name, host: host, isFromHub: isFromHub))
            let server: APIServerID = corbel["join"] == nil ? .hub : .site(0)
            provider.tokens[host] = (corbel["hub", "token"]?.stringValue ?? "", server)
            machines[host].disk = SimulatedDisk(image: configuration.image)
            machines[host].downSince = nil
            machines[host].isLost = false
            powerOn(host)
        case .delete(let instance):
            guard let host = provider.instances.first(where: { $0.name == instance.name })?.host else { return }
            log("the provider deletes \(machines[host].name)")
            observe(.resets(host: host))
            lose(host)
        }
    }

    private mutating func redeemToken(of host: Int) {
        guard let token = provider.tokens[host], machines[host].agentIsUp,
            token.server == .hub ? linkIsUp(to: 0) : canReachSite(host),
            let machine = self[token.server].get(
                Machine.self, namespace: Self.namespace, name: machines[host].key.name),
            let secret = ProvisioningSecret(provisioningSecret(at: token.server)),
            let bound = secret.redeem(token.text, of: machine, for: String(token.text.suffix(64))),
            (try? perform(.update(Unstructured(bound)), on: token.server, "registration")) != nil
        else { return }
        provider.credentials[machines[host].name] = (machine.annotation(Annotation.instance) ?? "", clusterAtHub(0).uid)
        // The hub issues no certificate until it has created the EdgeHost.
        if token.server != .hub || isRegistered(host) { provider.tokens[host] = nil }
    }

    /// Reports the instances from any control-plane host that the hub knows.
    private mutating func reportInstances() {
        if linkIsUp(to: 0), hubKnowsControlPlane { copyInstances() }
    }

    /// Does what an administrator has to if the hub knows none of the control plane's machines, so that no host can
    /// report the others (docs/how-to/use-a-provider.md).
    mutating func introduceMachines() {
        if configuration.hasProvider, hubIsUp, !hubKnowsControlPlane, copyInstances() {
            log("a user copies the list of machines to the hub")
        }
    }

    private var hubKnowsControlPlane: Bool { machines.indices.contains { memberIsAlive($0) && mayReport($0, for: 0) } }

    /// Returns whether the hub's list has changed.
    @discardableResult
    private mutating func copyInstances() -> Bool {
        let original = clusterAtHub(0)
        guard isUp(site: 0), original.isAtSite, let copy = clusterAtSite(0), copy.isAtSite,
            copy.instances != original.instances || copy.renamedHosts != original.renamedHosts
        else { return false }
        hub.change(EdgeCluster.self, namespace: Self.namespace, name: copy.name, now: now) {
            $0.instances = copy.instances
            $0.renamedHosts = copy.renamedHosts
        }
        return true
    }
}

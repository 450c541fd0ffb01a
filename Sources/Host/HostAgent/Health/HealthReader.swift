import CorbelAPI
import Effects
import HostStateMachine
import ClusterControllers
import ResourceClient

/// The observed state of a host.
struct HostObservation: Sendable, Hashable {
    var health = HealthReport()
    /// Whether the host has an etcd member; `nil` if that is unknown.
    var hasEtcdMember: Bool?
    /// The member's state; `nil` if there is no member, or it does not answer.
    var etcd: JSONValue?
    /// The API server on this host; `nil` if there is none.
    var apiServer: APIServerAddress?
}

/// Checks the health of the host and of its cluster. A signal that cannot be read is unknown, not failing.
struct HealthReader: Sendable {
    let effects: HostEffects
    let hostName: String
    let address: String
    let hub: HubLink
    let site: SiteAccess
    let record: HostRecordFiles

    /// The timeout of each check. One that times out restarts the probation of a new system, so a host that is only
    /// busy must be able to meet it.
    private static let timeout = Duration.seconds(5)

    private var etcd: EtcdClient { EtcdClient(effects: effects, address: address) }

    func read() async -> HostObservation {
        // Run all checks concurrently, so that one that times out does not make the results of the others stale.
        async let network = answer { try await NetworkInterfaces(effects: effects).health(of: self.address) }
        async let kubelet = signal { try await readKubelet() }
        async let api = readAPI()
        async let member = readEtcd()
        async let address = apiServer()
        async let components = readControlPlane()
        var observation = HostObservation()
        observation.health.agent = .healthy
        // An error from `ip` is no reason to roll back a system.
        observation.health.network = await network ?? .healthy
        observation.health.hubLink = await hub.isUp() ? .healthy : .failing("the hub does not answer")
        observation.health.kubelet = await kubelet
        let (apiServer, node, systemPods) = await api
        observation.health.apiServer = apiServer
        (observation.health.node, observation.health.awaitsPodNetwork) = (node.health, node.awaitsNetwork)
        observation.health.systemPods = systemPods
        await member.write(to: &observation)
        observation.apiServer = await address
        observation.health.probes = await components
        return observation
    }

    private func readAPI() async -> (apiServer: HealthSignal, node: NodeObservation, systemPods: HealthSignal) {
        let isReady = await answer { try await site.isReady(timeout: Self.timeout) } ?? false
        guard isReady else { return (.failing("it does not answer"), NodeObservation(), .unknown) }
        async let node = answer { try await readNode() }
        async let systemPods = signal { try await readSystemPods() }
        return (.healthy, await node ?? NodeObservation(), await systemPods)
    }

    /// The API server on this host; `nil` if there is none.
    private func apiServer() async -> APIServerAddress? {
        // A failed read is repeated with the next report.
        try? await site.directory.ownAPIServer()
    }

    /// Checks this host's own part of the control plane. If it fails, those of the other hosts take over, so nothing
    /// else shows it, and an update that broke it would go on to the next host.
    private func readControlPlane() async -> [HealthReport.Probe] {
        guard let server = await apiServer() else { return [] }
        async let isReady = answer { try await site.isReady(at: server.endpoint, timeout: Self.timeout) }
        // Without an API server to ask, the others are unknown, and the cluster is not healthy anyway.
        async let pods = answer {
            try await site.administrator()?.find(
                Pod.self, namespace: "kube-system",
                names: ["kube-controller-manager-\(hostName)", "kube-scheduler-\(hostName)"]) ?? []
        }
        let own = HealthReport.Probe(
            name: "own API server", signal: await isReady == true ? .healthy : .failing("it does not answer"))
        let others = (await pods ?? []).map { pod in
            // kubelet may never report on a new mirror pod (https://github.com/kubernetes/kubernetes/issues/137309).
            let isDown = pod.condition("Ready")?.status == .isFalse
            return HealthReport.Probe(name: pod.name, signal: isDown ? .failing("its pod is not ready") : .healthy)
        }
        return [own] + others
    }

    private func readKubelet() async throws -> HealthSignal {
        switch try await effects.services.state(of: "kubelet") {
        case .active: .healthy
        case .activating: .unknown
        case let state: .failing("it is \(state.rawValue)")
        }
    }

    private func readNode() async throws -> NodeObservation {
        guard let node = try await site.node()?.find(Node.self, name: hostName) else {
            return NodeObservation(health: .failing("there is no Node \(hostName)"))
        }
        if node.isStale(inBoot: try await effects.power.bootID()) {
            return NodeObservation(health: .failing("its kubelet has not reported since the host booted"))
        }
        if node.isReady { return NodeObservation(health: .healthy) }
        let why = node.condition("Ready")?.message ?? "no condition"
        return NodeObservation(health: .failing("its Node is not Ready: \(why)"), awaitsNetwork: node.awaitsNetwork)
    }

    /// Checks the system pods of DaemonSets on this host. Their status may be from before a reboot, but only for the
    /// first seconds of a new kubelet: `readNode` fails until then, and a validation needs many checks in a row.
    private func readSystemPods() async throws -> HealthSignal {
        guard let client = try await site.node() else { return .unknown }
        var options = ListOptions()
        // A kubelet's credential may list only the pods of its own node.
        options.fieldSelector = "spec.nodeName=\(hostName)"
        // Only pods of DaemonSets and StatefulSets have this label, which keeps the list short.
        options.labelSelector = "controller-revision-hash"
        let pods = try await client.list(Pod.groupKind, options).items.map { Pod($0) }
        let unready = UnreadySystemPod.all(among: pods.filter(\.isFromDaemonSet))
        return unready.first.map { .failing($0.message) } ?? .healthy
    }

    private func readEtcd() async -> MemberObservation {
        var observation = MemberObservation()
        observation.isMember = await answer { try await etcd.isMember() }
        guard observation.isMember == true else { return observation }
        async let health = answer { try await etcd.isHealthy() }
        async let report = answer { try await etcd.report() }
        observation.isHealthy = await health ?? false
        observation.report = await report
        observation.count = await memberCount(observation.report?.members.count)
        observation.name = hostName
        return observation
    }

    /// Returns the number of etcd members, which decides whether the host or the cluster is to blame when etcd is
    /// silent. It is saved across reboots.
    private func memberCount(_ heard: Int?) async -> Int? {
        // If the disk cannot be read or written now, the last known number stays.
        guard let heard else { return try? await record.etcdMemberCount() }
        try? await record.save(etcdMemberCount: heard)
        return heard
    }

    private func signal(_ body: @escaping @Sendable () async throws -> HealthSignal) async -> HealthSignal {
        await answer(body) ?? .unknown
    }

    /// Returns the result of `body`; `nil` if it fails or takes too long.
    private func answer<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async -> Value? {
        try? await firstResult(of: [
            { try await body() },
            {
                try await effects.realTime.sleep(for: Self.timeout)
                return nil
            },
        ])
    }
}

/// The observed state of the host's Node.
private struct NodeObservation: Sendable {
    var health = HealthSignal.unknown
    var awaitsNetwork = false
}

/// The observed state of the host's etcd member.
private struct MemberObservation: Sendable {
    /// `nil` if the disk could not be read.
    var isMember: Bool?
    var isHealthy = false
    var name = ""
    var report: EtcdClient.Report?
    /// The number of members, or the last known one.
    var count: Int?

    /// - Parameter observation: The observation with the state of the API server.
    func write(to observation: inout HostObservation) {
        observation.hasEtcdMember = isMember
        guard isMember == true else { return }
        observation.health.etcdMember = isHealthy ? .healthy : .failing("it does not answer")
        observation.health.etcdMembers = count ?? observation.health.etcdMembers
        guard let report else {
            // An API server is ready only while the etcd member of its host has a quorum. This host's member does not
            // answer, so the server is another host's.
            let hasQuorum = observation.health.apiServer == .healthy
            observation.health.quorum = hasQuorum ? .healthy : .failing("etcd does not answer for the cluster")
            return
        }
        observation.health.quorum = report.leader == nil ? .failing("etcd has no leader") : .healthy
        observation.etcd = report.member(name, isHealthy: isHealthy)
    }
}

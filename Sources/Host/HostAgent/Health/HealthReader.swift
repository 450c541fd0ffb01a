import CloudConfigRunner
import ClusterControllers
import Components
import CorbelAPI
import Datastores
import Distributions
import Effects
import HostStateMachine
import HostStorage
import ResourceClient
import SiteServices

/// Checks the health of the host and of its cluster. A signal that cannot be read is unknown, not failing.
struct HealthReader: Sendable {
    let effects: HostEffects
    let hostName: String
    let address: String
    let site: SiteAccess
    let record: StateStore

    /// The timeout of each check. A timeout restarts the trial period of a new OS image, so a busy host must be able to
    /// meet it.
    private static let timeout = Duration.seconds(5)

    private var datastore: any Datastore {
        get async throws { try await effects.datastore(at: address) }
    }

    func read() async -> HostObservation {
        // A disk that cannot be read must not prevent the checks that do not need it.
        let distribution = (try? await effects.files.installedDistribution()) ?? Distributions.default
        // Run all checks concurrently, so that one that times out does not make the results of the others stale.
        async let network = withTimeout { try await NetworkInterfaces(effects: effects).health(of: self.address) }
        async let nodeService = signal { try await readService(distribution.nodeService) }
        async let api = readAPI()
        async let member = readDatastore()
        async let address = apiServer()
        async let components = readControlPlane(pods: distribution.controlPlanePods(on: hostName))
        var observation = HostObservation()
        observation.health.nodeServiceName = distribution.nodeService
        observation.health.datastoreName = distribution.datastore.name
        observation.health.agent = .healthy
        let stages = BootStages(files: effects.files, dataDirectory: record.directory)
        observation.health.stages = await signal { try await stages.health() }
        observation.health.hasNewStages = (try? await stages.isTrialBoot()) == true
        // An error from `ip` is no reason to roll back a system.
        observation.health.network = await network ?? .healthy
        observation.health.nodeService = await nodeService
        let (apiServer, node, systemPods) = await api
        observation.health.apiServer = apiServer
        (observation.health.node, observation.health.awaitsPodNetwork) = (node.health, node.awaitsNetwork)
        observation.health.systemPods = systemPods
        await member.write(to: &observation)
        if let alarm = await readAlarm(member, apiServer: apiServer) {
            // kube-apiserver stays ready, although nothing that needs a write works any more.
            observation.health.datastoreAlarm = alarm
            observation.health.apiServer = .failing("etcd refuses writes (\(alarm.rawValue))")
        }
        observation.apiServer = await address
        observation.health.probes = await components
        return observation
    }

    private func readAPI() async -> (apiServer: HealthSignal, node: NodeObservation, systemPods: HealthSignal) {
        let isReady = await withTimeout { try await site.isReady(timeout: Self.timeout) } ?? false
        guard isReady else { return (.failing("not responding"), NodeObservation(), .unknown) }
        async let node = withTimeout { try await readNode() }
        async let systemPods = signal { try await readSystemPods() }
        return (.healthy, await node ?? NodeObservation(), await systemPods)
    }

    /// The API server on this host; `nil` if there is none.
    private func apiServer() async -> APIServerAddress? {
        // A failed read is repeated with the next report.
        try? await site.directory.ownAPIServer()
    }

    /// Checks this host's control-plane components. Those of other hosts take over if they fail, so without this check,
    /// an update that breaks them would continue with the next host.
    private func readControlPlane(pods names: [String]) async -> [HealthReport.Probe] {
        guard let server = await apiServer() else { return [] }
        async let isReady = withTimeout { try await site.isReady(at: server.endpoint, timeout: Self.timeout) }
        // Without an API server, the pods are unknown, and the cluster is unhealthy anyway.
        async let pods = withTimeout {
            try await site.administrator()?.find(Pod.self, namespace: "kube-system", names: names) ?? []
        }
        let own = HealthReport.Probe(
            name: "local API server", signal: await isReady == true ? .healthy : .failing("not responding"))
        let others = (await pods ?? []).map { pod in
            // kubelet may never report on a new mirror pod (https://github.com/kubernetes/kubernetes/issues/137309).
            let isDown = pod.condition(.ready)?.status == .isFalse
            return HealthReport.Probe(name: pod.name, signal: isDown ? .failing("") : .healthy)
        }
        return [own] + others
    }

    private func readService(_ name: String) async throws -> HealthSignal {
        switch try await effects.services.state(of: name) {
        case .active: .healthy
        case .activating: .unknown
        case let state: .failing(state.rawValue)
        }
    }

    private func readNode() async throws -> NodeObservation {
        guard let node = try await site.node()?.find(Node.self, name: hostName) else {
            return NodeObservation(health: .failing("not registered"))
        }
        if node.isStale(inBoot: try await effects.power.bootID()) {
            return NodeObservation(health: .failing("no status from kubelet since the boot"))
        }
        if node.isReady { return NodeObservation(health: .healthy) }
        let detail = node.condition(.ready)?.message ?? ""
        return NodeObservation(health: .failing(detail), awaitsNetwork: node.awaitsNetwork)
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

    private func readDatastore() async -> MemberObservation {
        var observation = MemberObservation()
        observation.isMember = await withTimeout { try await datastore.isMember() }
        guard observation.isMember == true else { return observation }
        async let health = withTimeout { try await datastore.isHealthy() }
        async let membership = withTimeout { try await datastore.membership() }
        observation.isHealthy = await health ?? false
        observation.membership = await membership
        observation.count = await memberCount(observation.membership?.count(for: hostName))
        observation.name = hostName
        return observation
    }

    /// Returns the datastore's alarm. While the host's own member restarts, other members have to tell, or the host
    /// would take an outage for over.
    private func readAlarm(_ own: MemberObservation, apiServer: HealthSignal) async -> DatastoreStatus.Alarm? {
        guard own.isMember == true, own.membership == nil, apiServer == .healthy else { return own.membership?.alarm }
        for server in await site.directory.backends() where server.host != address {
            let membership = await withTimeout { try await effects.datastore(at: server.host).membership() }
            if let membership { return membership.alarm }
        }
        return nil
    }

    /// Returns the number of datastore members, which decides whether the host or the cluster is to blame when the
    /// datastore is unreachable. It is saved across reboots.
    private func memberCount(_ observed: Int?) async -> Int? {
        // If the disk cannot be read or written now, the last known number stays.
        guard let observed else { return try? await record.datastoreMemberCount() }
        try? await record.save(datastoreMemberCount: observed)
        return observed
    }

    private func signal(_ body: @escaping @Sendable () async throws -> HealthSignal) async -> HealthSignal {
        await withTimeout(body) ?? .unknown
    }

    /// Returns the result of `body`; `nil` if it fails or takes too long.
    private func withTimeout<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async -> Value? {
        try? await firstResult(of: [
            { try await body() },
            {
                try await effects.time.sleep(for: Self.timeout)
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

/// The observed state of the host's datastore member.
private struct MemberObservation: Sendable {
    /// `nil` if the disk could not be read.
    var isMember: Bool?
    var isHealthy = false
    var name = ""
    var membership: DatastoreMembership?
    /// The number of members, or the last known one.
    var count: Int?

    /// - Parameter observation: Must already contain the API server's health.
    func write(to observation: inout HostObservation) {
        observation.hasDatastoreMember = isMember
        guard isMember == true else { return }
        observation.health.datastoreMember = isHealthy ? .healthy : .failing("not responding")
        observation.health.datastoreMembers = count ?? observation.health.datastoreMembers
        guard let membership else {
            // An API server is ready only while the datastore member of its host has a quorum. This host's member is
            // unreachable, so the server is another host's.
            let hasQuorum = observation.health.apiServer == .healthy
            observation.health.quorum = hasQuorum ? .healthy : .failing("not confirmed by any member")
            return
        }
        observation.health.quorum = membership.leader == nil ? .failing("no leader") : .healthy
        observation.datastore = membership.status(of: name, isHealthy: isHealthy)
    }
}

import Bundles
public import ContentStore
import ControlLoop
import ControllerRuntime
public import CorbelAPI
public import Effects
import HubSync
public import OCI
public import Planning
import Reports
public import ResourceClient

/// Performs the steps of a `ClusterMove` as a client of both hubs, which need not reach each other.
///
/// Blockers and timeouts are thrown as `UserFacingError`s.
public struct ClusterMover: Sendable {
    /// The clients of one hub.
    public struct Endpoint: Sendable {
        let client: any ResourceClient
        let registry: any ContentStore
        let planning: PlanningClient

        public init(client: any ResourceClient, registry: any ContentStore, planning: PlanningClient) {
            self.client = client
            self.registry = registry
            self.planning = planning
        }
    }

    /// A move that has passed its preflight checks.
    public struct Plan: Sendable {
        /// The target, as the hosts get to know it.
        public let hub: HubAssignment
        /// The objects that move with the cluster; empty once the move is committed.
        public internal(set) var objects: [ObjectKey] = []
        /// The size of the content that the target lacks.
        public internal(set) var bytes: Int64 = 0
        let fingerprintKey: [UInt8]
    }

    private let key: ObjectKey
    private let source: Endpoint
    private let timeout: Duration
    private let time: any TimeSource
    private let progress: StepProgress

    /// - Parameter timeout: The limit of each step, apart from the copying of content.
    public init(
        of key: ObjectKey, at source: Endpoint, timeout: Duration, time: any TimeSource,
        progress: @escaping @Sendable (_ step: String) -> @Sendable (Descriptor, Int64) -> Void
    ) {
        self.key = key
        self.source = source
        self.timeout = timeout
        self.time = time
        self.progress = progress
    }

    /// Runs the preflight checks, and changes nothing.
    ///
    /// - Parameter url: Where hosts reach the target; `nil` for the first name in its certificate.
    public func plan(to target: Endpoint, url: String?) async throws -> Plan {
        let from = HubDescription(json: try await source.planning.post("hub", JSONValue.object([:]), in: key.namespace))
        let to = HubDescription(json: try await target.planning.post("hub", JSONValue.object([:]), in: key.namespace))
        guard let (objects, move) = try await read(target) else {
            let moved = try await target.client.find(EdgeCluster.self, namespace: key.namespace, name: key.name)
            guard let hub = moved?.assignedHub, moved?.isMoving == false else { throw noCluster }
            return Plan(hub: hub, fingerprintKey: [])
        }
        var hub = to.hub
        hub.url = url ?? objects.cluster.move?.hub.url ?? hub.url
        hub.isLocal = to.runs(on: objects.hosts)
        var plan = Plan(hub: hub, fingerprintKey: from.fingerprintKey)
        try require(try await blockers(from: from, to: to, as: hub, objects, target))
        if case .blocked(let found) = move.step(to: hub, fingerprintKey: plan.fingerprintKey) { try require(found) }
        let transfer = try await MovedContent(objects).transfer(from: source.registry, to: target.registry)
        try require(transfer.conflicts)
        if objects.cluster.move?.phase != .left { plan.objects = objects.keys }
        plan.bytes = transfer.blobs.reduce(0) { $0 + $1.size }
        return plan
    }

    /// Moves the cluster, and returns the hosts that have yet to follow.
    ///
    /// - Parameter awaitsHosts: Whether to wait for the hosts that are online.
    public func run(_ plan: Plan, to target: Endpoint, awaitsHosts: Bool) async throws -> [String] {
        var copied: MovedContent?
        return try await follow(target, awaitsHosts: awaitsHosts) { objects, move in
            // Most is copied before the cluster is frozen, and the rest before the objects that refer to it.
            let content = MovedContent(objects)
            if content != copied {
                let transfer = try await content.transfer(from: source.registry, to: target.registry)
                try require(transfer.conflicts)
                try await content.copy(transfer, from: source.registry, to: target.registry, progress: progress)
                copied = content
            }
            return move.step(to: plan.hub, fingerprintKey: plan.fingerprintKey)
        }
    }

    /// Aborts a move that has not committed, and removes its copy from `target`.
    public func abort(cleaning target: Endpoint?) async throws {
        guard try await source.client.exists(key) else { throw noCluster }
        _ = try await follow(target, awaitsHosts: false) { _, move in move.abortStep }
    }

    // MARK: Steps

    private func follow(
        _ target: Endpoint?, awaitsHosts: Bool, _ decide: (MovedObjects, ClusterMove) async throws -> ClusterMove.Step
    ) async throws -> [String] {
        var firstSeen: [String: Duration] = [:]
        func show(_ text: String) throws {
            if firstSeen[text] == nil {
                firstSeen[text] = time.uptime
                _ = progress(text)
            }
            guard let since = firstSeen[text], time.uptime - since > timeout else { return }
            throw UserFacingError("timed out: \(text)", hint: "run the command again to continue, or with --abort")
        }
        while true {
            do {
                guard let (objects, move) = try await read(target) else { return [] }
                switch try await decide(objects, move) {
                case .done: return []
                case .blocked(let blockers): try require(blockers)
                case .wait(let text): try show(text)
                case .awaitHosts(let names, let areOffline):
                    if areOffline || !awaitsHosts { return names }
                    try show("waiting for \(names.joined(separator: ", ")) to follow")
                case .write(let side, let text, let mutations):
                    try show(text)
                    guard let client = side == .source ? source.client : target?.client else { return [] }
                    let writer = MutationWriter(client: client, manager: ClusterMove.fieldManager)
                    for mutation in mutations { try await writer.write(mutation) }
                    continue
                }
            } catch let error as StatusError
                where error.isTransient || error.reason == .conflict || error.reason == .alreadyExists
            {
                try show("trying again: \(error.message)")
            }
            try await time.sleep(for: .seconds(1))
        }
    }

    private func blockers(
        from: HubDescription, to: HubDescription, as hub: HubAssignment, _ objects: MovedObjects, _ target: Endpoint
    ) async throws -> [String] {
        if from.hub.hostCA == hub.hostCA { return ["both kubeconfigs lead to the same hub, or to copies of one"] }
        var found: [String] = []
        if hub.url.isEmpty { found.append("the target hub has no --tls-san: add one, or pass --hub-url") }
        if let old = SemanticVersion(from.version), let new = SemanticVersion(to.version), new < old {
            found.append("the target hub has the version \(new): upgrade it to at least \(old)")
        }
        if hub.isLocal, key.namespace != HubPlacement.project {
            found.append("only a cluster of the project \(HubPlacement.project) can run its own hub")
        } else if try await !target.client.exists(Namespace.key(name: key.namespace)) {
            found.append("the target hub has no project \(key.namespace): create it")
        }
        if from.runs(on: objects.hosts), try await source.client.list(EdgeCluster.self).count > 1 {
            found.append("the source hub runs on this cluster's hosts, and would end: move its other clusters first")
        }
        return found
    }

    private func require(_ blockers: [String]) throws {
        if blockers.isEmpty { return }
        throw UserFacingError("the move of \(key.name) is blocked", problems: blockers, hint: "")
    }

    private var noCluster: UserFacingError { .noCluster(key.name, in: key.namespace) }

    // MARK: Reading

    /// Returns `nil` if the source does not have the cluster.
    private func read(_ target: Endpoint?) async throws -> (MovedObjects, ClusterMove)? {
        var known = Snapshot()
        if let namesake = try await target?.client.find(key) { known.insert(namesake) }
        guard let cluster = try await source.client.find(key) else { return nil }
        let objects = try await readObjects(of: EdgeCluster(cluster))
        for key in objects.keys {
            if let object = try await target?.client.find(key) { known.insert(object) }
        }
        if let target, !objects.cluster.isMoving {
            for kind in [EdgeCluster.groupKind, ClusterProfile.groupKind] {
                let list = try await target.client.list(kind, ListOptions(namespace: key.namespace))
                for object in list.items where object.key != key { known.insert(object) }
            }
        }
        return (objects, ClusterMove(objects, target: known))
    }

    private func readObjects(of cluster: EdgeCluster) async throws -> MovedObjects {
        let (client, namespace) = (source.client, key.namespace)
        let hosts = Set(cluster.members + cluster.pools.flatMap { $0.hosts + $0.spares }).sorted()
        var found = Snapshot(
            try await client.find(EdgeHost.self, namespace: namespace, names: hosts).map { Unstructured($0) })
        if cluster.move?.phase == .left { return MovedObjects(of: cluster, in: found) }
        let (all, labelled) = (
            ListOptions(namespace: namespace), ListOptions(namespace: namespace, ofCluster: key.name)
        )
        var named = all
        named.fieldSelector = "spec.clusterName=\(key.name)"
        let lists = [
            (ClusterProfile.groupKind, all), (Pack.groupKind, all), (ClusterRestore.groupKind, named),
            (ClusterRevision.groupKind, labelled), (ClusterUpdate.groupKind, labelled), (EtcdSnapshot.groupKind, named),
        ]
        for (kind, options) in lists {
            for object in try await client.list(kind, options).items { found.insert(object) }
        }
        let secrets = MovedObjects(of: cluster, in: found).secretNames
        for secret in try await client.find(Secret.self, namespace: namespace, names: secrets) {
            found.insert(Unstructured(secret))
        }
        return MovedObjects(of: cluster, in: found)
    }
}

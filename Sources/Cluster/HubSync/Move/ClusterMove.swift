import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Decides the next step of a cluster's move from the objects of both hubs, so that a client can stop at any time.
///
///     step       at       effect
///     freeze     source   `Leaving`: the source changes nothing any more
///     copy       target   `Arriving`: the target has all objects, and only checks them
///     announce   source   the hosts test whether the target issues certificates to them
///     commit     source   `Left`, in one compare-and-swap, which excludes an abort
///     activate   target   the target manages the cluster, in a new epoch
///     redirect   source   the hosts follow
///     remove     source   once all hosts have
public struct ClusterMove: Sendable {
    /// One of the two hubs.
    public enum Side: Sendable, Hashable {
        case source, target
    }

    /// What the client does next.
    public enum Step: Sendable, Hashable {
        /// Writes in order, up to the first failure. The text describes the step to a user.
        case write(Side, String, [Mutation])
        case wait(String)
        /// The target manages the cluster, and these hosts have yet to follow; some of them soon, or only once they
        /// are online again.
        case awaitHosts([String], areOffline: Bool)
        case blocked([String])
        case done
    }

    /// The field manager with which the client has to write.
    public static let fieldManager = "corbel-move"

    let objects: MovedObjects
    let target: Snapshot

    var cluster: EdgeCluster { objects.cluster }
    /// The EdgeCluster of the same name at the target.
    var namesake: EdgeCluster? { target[cluster.key].map { EdgeCluster($0) } }

    /// - Parameter target: The target's objects with the keys of `objects`. Its EdgeCluster must have been read before
    ///   the source's; otherwise a move that another client has just started would count as aborted.
    public init(_ objects: MovedObjects, target: Snapshot) {
        self.objects = objects
        self.target = target
    }

    /// Returns the next step towards a hub.
    ///
    /// - Parameters:
    ///   - hub: The target, without the cluster's UID and epoch.
    ///   - fingerprintKey: The source's key for the cluster's project.
    public func step(to hub: HubAssignment, fingerprintKey: [UInt8]) -> Step {
        let blockers = self.blockers(to: hub)
        guard blockers.isEmpty else { return .blocked(blockers) }
        guard let move = cluster.move else { return removeLeftover ?? freeze(for: hub) }
        if move.phase == .left { return finish(move) }
        if let step = removeLeftover { return step }
        let copies = MoveImport(objects: objects, move: move, fingerprintKey: fingerprintKey, target: target).mutations
        if !copies.isEmpty { return .write(.target, "copying the cluster's objects", copies) }
        if let step = tellHosts(move, "asking the hosts to test the target hub") ?? waitForChecks(move) { return step }
        return set(move.at(.left), on: cluster, at: .source, "committing the move")
    }

    /// The next step of an abort. Those at the source come first, and need no objects of the target.
    public var abortStep: Step {
        guard let move = cluster.move else { return tellHosts(nil, "telling the hosts") ?? removeAborted ?? .done }
        if move.phase == .leaving { return set(nil, on: cluster, at: .source, "resuming the cluster") }
        return .blocked([move.phase == .left ? "the move is committed: finish it, and move back" : Self.isArriving])
    }

    private func freeze(for hub: HubAssignment) -> Step {
        var assignment = hub
        assignment.clusterUID = objects.firstUID
        assignment.epoch = max(cluster.epoch, cluster.pivot?.epoch ?? 0) + 1
        var move = MoveState().at(.leaving)
        move.id = "\(cluster.uid)/\(cluster.resourceVersion)"
        move.hub = assignment
        return set(move, on: cluster, at: .source, "freezing the cluster at the source hub")
    }

    private func waitForChecks(_ move: MoveState) -> Step? {
        let resolved = namesake?.condition(.profilesResolved)
        guard resolved?.status == .isTrue else {
            return .wait(
                resolved.map { "the target hub reports: \($0.message)" } ?? "the target hub checks the cluster")
        }
        if cluster.controlPlaneMembers.contains(where: { hostAtTarget($0)?.certificateExpiry != nil }) { return nil }
        return .wait("no control-plane host has reached \(move.hub.url) yet; the logs of their agents tell why")
    }

    private func finish(_ move: MoveState) -> Step {
        guard let copy = namesake, let hub = copy.assignedHub, hub.clusterUID == move.hub.clusterUID,
            hub.epoch >= move.hub.epoch
        else { return .blocked(["the cluster has left for \(move.hub.url), which no longer has it: delete it here"]) }
        if copy.move == move.at(.arriving) {
            return set(nil, on: copy, at: .target, "resuming the cluster at the target hub")
        }
        if let step = tellHosts(move, "sending the hosts to the target hub") { return step }
        let late = objects.hosts.filter { host in
            hostAtTarget(host.name).map { !$0.isRevoked && !$0.isTrue(.reachable) } ?? false
        }
        if late.isEmpty { return remove(cluster, at: .source) }
        let isLinked = cluster.controlPlaneMembers.contains { hostAtTarget($0)?.isTrue(.reachable) == true }
        return .awaitHosts(late.map(\.name), areOffline: isLinked && !late.contains { $0.isTrue(.reachable) })
    }

    /// Removes what an aborted move, or the cluster's earlier departure, has left at the target.
    private var removeLeftover: Step? {
        guard let copy = namesake, let move = copy.move, isCopy(copy), move.id != cluster.move?.id else { return nil }
        if move.phase == .left { return remove(copy, at: .target) }
        return set(move.at(.left), on: copy, at: .target, "discarding the copy of an aborted move")
    }

    /// Leaves the record of the move that has brought the cluster here, since hosts may have yet to read it.
    private var removeAborted: Step? { (namesake?.move?.hub.epoch ?? 0) > cluster.epoch ? removeLeftover : nil }

    private func remove(_ object: EdgeCluster, at side: Side) -> Step {
        let text = "removing what is left of the cluster at the \(side) hub"
        if object.isDeleting { return .wait(text) }
        return .write(side, text, [.delete(object.key, uid: object.uid, resourceVersion: object.resourceVersion)])
    }

    private func set(_ move: MoveState?, on object: EdgeCluster, at side: Side, _ text: String) -> Step {
        var changed = object
        changed.move = move
        return .write(side, text, [.update(Unstructured(changed))])
    }

    private func tellHosts(_ move: MoveState?, _ text: String) -> Step? {
        var decision = Decision()
        for host in objects.hosts where host.move != move && host.move?.phase != .left {
            var changed = host
            changed.move = move
            decision.updateStatus(changed, from: host)
        }
        return decision.mutations.isEmpty ? nil : .write(.source, text, decision.mutations)
    }

    /// Whether an EdgeCluster of the target stands for this cluster, and can manage it only with the source's consent.
    func isCopy(_ other: EdgeCluster) -> Bool {
        other.move.map { $0.phase != .leaving && $0.hub.clusterUID == objects.firstUID } ?? false
    }

    func hostAtTarget(_ name: String) -> EdgeHost? {
        target.get(EdgeHost.self, namespace: cluster.namespace, name: name)
    }
}

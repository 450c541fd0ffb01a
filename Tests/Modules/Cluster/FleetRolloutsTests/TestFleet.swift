import ControlLoop
import CorbelAPI
import FleetRollouts

/// Healthy clusters whose updates install the same OS image, and a rollout of these updates.
struct TestFleet {
    static let image = "os:2@sha256:" + String(repeating: "2", count: 64)

    var snapshot = Snapshot()
    /// The reasons of the events so far.
    var events: [String] = []
    var now = Timestamp(seconds: 1_000_000)

    init(_ clusters: [String] = ["a", "b", "c", "d"], spec: JSONValue = [:]) {
        for name in clusters { add(name) }
        var rollout = FleetRollout(namespace: "shops", name: "spring")
        rollout.spec = spec
        rollout.approvedBy = "ada"
        if spec["waves"] == nil { rollout.waveSizes = "1,3,100%" }
        if rollout.clusterSelector == nil { rollout.namedUpdates = clusters.map { "\($0)-1-2-b" } }
        snapshot.insert(Unstructured(rollout))
    }

    mutating func add(_ name: String, in namespace: String = "shops") {
        var revision = ClusterRevision(namespace: namespace, name: "\(name)-1-2-b")
        revision.osImage = Self.image
        var update = ClusterUpdate(namespace: namespace, name: revision.name)
        update.clusterName = name
        update.fromRevision = "\(name)-1-1-a"
        update.toRevision = revision.name
        update.json["metadata", "creationTimestamp"] = .string(now.rfc3339)
        update.json["spec", "plan"] = ["hosts": [["name": .string(name), "role": "worker", "impact": "Repave"]]]
        update.json["spec", "forecast"] = ["toRevision": .string(revision.name), "safe": true, "ending": "Completes"]
        var cluster = EdgeCluster(namespace: namespace, name: name)
        cluster.labels = ["shop": name]
        cluster.status = ["owner": "Site", "health": ["level": "Green"], "latestRevision": .string(revision.name)]
        for json in [revision.json, update.json, cluster.json] { snapshot.insert(Unstructured(json: json)) }
    }

    var rollout: FleetRollout {
        get { snapshot.list(FleetRollout.self)[0] }
        set { snapshot.insert(Unstructured(newValue)) }
    }

    subscript(update name: String) -> ClusterUpdate {
        get { snapshot.list(ClusterUpdate.self).filter { $0.clusterName == name }[0] }
        set { snapshot.insert(Unstructured(newValue)) }
    }

    subscript(cluster name: String) -> EdgeCluster {
        get { snapshot.list(EdgeCluster.self).filter { $0.name == name }[0] }
        set { snapshot.insert(Unstructured(newValue)) }
    }

    mutating func complete(_ names: String...) {
        for name in names {
            self[update: name].phase = .completed
            self[cluster: name].currentRevision = "\(name)-1-2-b"
        }
    }

    /// Reconciles, and returns the approved clusters with the wait or else the phase, such as `ab Soaking`.
    @discardableResult
    mutating func run(after seconds: Int = 0) -> String {
        now = now + .seconds(seconds)
        var reconcilers = QuarantineReconciler.all
        reconcilers.append(FleetRolloutReconciler(gate: ApprovalGate(requiresForecasts: true)))
        for reconciler in repeatElement(reconcilers, count: 4).joined() {
            for object in snapshot.list(reconciler.primary) {
                let outcome = reconciler.reconcile(object.key, in: snapshot, now: now)
                for mutation in outcome.mutations { perform(mutation) }
            }
        }
        let approved: [String] = snapshot.list(ClusterUpdate.self).filter { $0.isApproved }.map { $0.clusterName }
        return "\(approved.joined()) \(rollout.waits.first?.reason?.rawValue ?? rollout.phase.rawValue)"
    }

    private mutating func perform(_ mutation: Mutation) {
        switch mutation {
        case .create(let object), .update(let object), .updateStatus(let object): snapshot.insert(object)
        case .event(let event): events.append(event.reason)
        default: break
        }
    }
}

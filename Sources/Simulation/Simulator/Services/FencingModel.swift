import APIMachinery
import ClusterControllers
import ControlLoop
import CorbelAPI

/// A site whose hosts hang, reboot and lose their network, with `FencingReconciler` and `PowerOrder`. The management
/// controllers fail at times, and so do the leader's writes.
struct FencingModel: ServiceModel {
    static let interval = Duration.seconds(10)
    static let phases = (faults: Duration.seconds(3600), calm: Duration.seconds(1500))
    private static let cluster = "site", taint = "node.kubernetes.io/out-of-service"

    private struct Host {
        let name: String
        let isControlPlane: Bool
        var isOn = true
        /// A host that is cut off or hangs still writes to its volumes.
        var unreachableUntil: Timestamp
        /// Whether the cause is a reboot that the host has announced.
        var isRebooting = false
        var bmcDownUntil: Timestamp
        /// Whether its kubelet has reported since it last had no power.
        var mayWrite = true
        var volumes = 1
        /// Whether the site has switched it off, and its volumes are still attached.
        var isBeingFenced = false
    }

    private var hosts: [Host]
    private var store = Snapshot()
    private var isCalm = false
    private let isEnabled: Bool

    private var edgeCluster: EdgeCluster? { store.list(EdgeCluster.self).first }

    init(_ run: inout ServiceRun) {
        let (now, voters) = (run.now, run.rng.bool(probability: 0.7) ? 3 : 1)
        hosts = (0..<4).map {
            Host(name: "h\($0)", isControlPlane: $0 < voters, unreachableUntil: now, bmcDownUntil: now)
        }
        isEnabled = run.rng.bool(probability: 0.9)
        var cluster = EdgeCluster(namespace: "default", name: Self.cluster)
        (cluster.owner, cluster.fencing.isEnabled) = (.site, isEnabled)
        for host in hosts { cluster.bmcs[host.name] = BMC { $0.address = "https://\(host.name)" } }
        store.insert(Unstructured(cluster))
        store.insert(Unstructured(Cluster(namespace: "default", name: Self.cluster)))
        for host in hosts {
            var machine = Machine(namespace: "default", name: ObjectName.machine(host.name, of: Self.cluster))
            machine.json["metadata", "uid"] = .string(host.name)
            machine.labels[WellKnown.clusterName] = Self.cluster
            machine.labels[WellKnown.controlPlane] = host.isControlPlane ? "" : nil
            machine.annotations[Annotation.host] = host.name
            store.insert(Unstructured(machine))
            store.insert(Unstructured(Node(name: host.name)))
        }
    }

    private func isUnreachable(_ host: Host, _ now: Timestamp) -> Bool { !host.isOn || now < host.unreachableUntil }

    mutating func injectFault(_ run: inout ServiceRun) {
        isCalm = false
        let index = Int(run.rng.next() % 4)
        if run.rng.bool(probability: 0.01) {
            hosts[index].bmcDownUntil = run.end(after: .seconds(10) ... .seconds(600))
        }
        guard run.rng.bool(probability: 0.04), !isUnreachable(hosts[index], run.now) else { return }
        hosts[index].isRebooting = run.rng.bool(probability: 0.3)
        run.log("\(hosts[index].name) \(hosts[index].isRebooting ? "reboots" : "hangs")")
        report(hosts[index])
        hosts[index].unreachableUntil = run.end(after: .seconds(20) ... .seconds(600))
    }

    mutating func step(_ run: inout ServiceRun) {
        defer { isCalm = true }
        // The hosts of this model keep their votes while they hang, so only a loss of power costs the quorum.
        let voters = hosts.filter(\.isControlPlane)
        run.require(voters.count(where: \.isOn) * 2 > voters.count, "fencing keeps the quorum", "too few voters are on")
        for index in hosts.indices { runKubernetes(on: index, &run) }
        guard let key = edgeCluster?.key else { return }
        for mutation in FencingReconciler().reconcile(key, in: store, now: run.now).mutations {
            guard isCalm || run.rng.bool(probability: 0.8) else { continue }
            if case .updateStatus(let object) = mutation { store.insert(object) }
            if case .update(let object) = mutation { write(Node(object), &run) }
        }
        let scope = ClusterScope(store, namespace: key.namespace, name: key.name)
        for order in PowerOrder.all(in: scope, now: run.now) { perform(order, &run) }
    }

    private func isTainted(_ node: Node?) -> Bool { node?.taints.contains { $0.key == Self.taint } == true }

    private mutating func runKubernetes(on index: Int, _ run: inout ServiceRun) {
        guard var node = store.get(Node.self, name: hosts[index].name) else { return }
        let isUnreachable = isUnreachable(hosts[index], run.now)
        if !isUnreachable, !node.isReady {
            (hosts[index].mayWrite, hosts[index].isRebooting) = (true, false)
            report(hosts[index])
        }
        if isTainted(node), run.rng.bool(probability: 0.2) {
            (hosts[index].volumes, hosts[index].isBeingFenced) = (0, false)
        } else if !isTainted(node), !isUnreachable {
            (hosts[index].volumes, hosts[index].isBeingFenced) = (1, false)
        }
        node.set(Condition(.ready, isUnreachable ? .unknown : .isTrue, reason: .ready), now: run.now)
        node.json["status", "volumesAttached"] = .array(Array(repeating: [:], count: hosts[index].volumes))
        store.insert(Unstructured(node))
    }

    private mutating func report(_ host: Host) {
        var machine = HostMachine(namespace: "default", name: ObjectName.machine(host.name, of: Self.cluster))
        machine.labels[WellKnown.clusterName] = Self.cluster
        (machine.isProvisioned, machine.isRebooting) = (true, host.isRebooting)
        machine.json["status", "running"] = ["revision": "first", "kubernetesVersion": "1.34.0"]
        if host.isControlPlane { machine.json["status", "datastore"] = ["id": "1", "healthy": true] }
        store.insert(Unstructured(machine))
    }

    private mutating func write(_ node: Node, _ run: inout ServiceRun) {
        guard let host = hosts.first(where: { $0.name == node.name }) else { return }
        let wasTainted = isTainted(store.get(Node.self, name: node.name))
        if isTainted(node), !wasTainted {
            run.log("\(host.name) gets the taint")
            run.require(!host.mayWrite, "a host is off before its pods move", "\(host.name) may still write")
        } else if wasTainted, !isTainted(node) {
            run.require(host.volumes == 0, "the taint stays until the volumes have detached", "\(host.name) has one")
        }
        store.insert(Unstructured(node))
    }

    private mutating func perform(_ order: PowerOrder, _ run: inout ServiceRun) {
        guard let index = hosts.firstIndex(where: { $0.name == order.host }), hosts[index].bmcDownUntil <= run.now
        else { return }
        if !order.isOn, hosts[index].isOn {
            let (name, now) = (order.host, run.now)
            run.log("\(name) is switched off")
            run.require(isEnabled, "fencing is off by default", "\(name) was fenced")
            run.require(!hosts[index].isRebooting, "no host is fenced during a planned reboot", "\(name) was")
            run.require(
                hosts.count { isUnreachable($0, now) } * 2 <= hosts.count, "a minority fences nobody", "\(name) was")
            let isAlone = !hosts.contains { $0.isBeingFenced && isTainted(store.get(Node.self, name: $0.name)) }
            run.require(isAlone, "one host is fenced at a time", "\(name) is the second")
            (hosts[index].mayWrite, hosts[index].isBeingFenced) = (false, hosts[index].volumes > 0)
        } else if order.isOn, !hosts[index].isOn {
            hosts[index].unreachableUntil = run.end(after: .seconds(20) ... .seconds(200))
        }
        hosts[index].isOn = order.isOn
        guard let cluster = edgeCluster, isCalm || run.rng.bool(probability: 0.8) else { return }
        store.insert(Unstructured(order.completed(in: cluster)))
    }

    func disorder(_ run: ServiceRun) -> String? {
        let stuck = hosts.first { !$0.isOn || isTainted(store.get(Node.self, name: $0.name)) }
        return stuck.map { "\($0.name) is still off or tainted" }
            ?? edgeCluster?.fences.first.map { "\($0.json) remains" }
    }
}

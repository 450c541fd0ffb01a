import ClusterControllers
import ControlLoop
public import CorbelAPI

/// The hosts' agents and kubelets. In each step, every agent advances its task by one phase.
public struct TestAgents: Sendable {
    public enum Outcome: Sendable {
        case reverts(HostTaskStatus.Cause)
        case fails
    }

    /// How tasks fail after their gate, by host. Applies only to tasks with a target.
    public var faults: [String: Outcome] = [:]
    /// How many more tasks of each type will fail.
    public var failing: [HostTask.TaskType: Int] = [:]
    /// Hosts that cannot renew certificates.
    public var failingRenewals: Set<String> = []
    /// Hosts without power.
    public var dead: Set<String> = []
    private var members = 0

    public init() {}

    public mutating func step(
        _ server: inout TestAPIServer, site: inout TestAPIServer?, now: Timestamp,
        where isIncluded: (HostMachine) -> Bool = { _ in true }
    ) {
        for machine in server.snapshot.list(HostMachine.self)
        where !dead.contains(machine.hostName) && isIncluded(machine) {
            var changed = machine
            if !machine.isProvisioned {
                changed.isProvisioned = true
                changed.json["status", "addresses"] = [
                    ["type": "InternalIP", "address": .string("10.0.0.\(machine.hostName.count)")]
                ]
            } else if let task = machine.task {
                advance(&changed, task, &server, &site, now)
            }
            if changed != machine, server.snapshot[machine.key] != nil {
                var latest = server.get(HostMachine.self, machine.name) ?? changed
                latest.json["status"] = changed.json["status"]
                server.put(latest)
            }
        }
    }

    private mutating func advance(
        _ machine: inout HostMachine, _ task: HostTask, _ server: inout TestAPIServer, _ site: inout TestAPIServer?,
        _ now: Timestamp
    ) {
        let known = machine.taskStatus?.id == task.id ? machine.taskStatus?.phase : nil
        if known?.isFinal == true { return }
        var next = phase(after: known, task, machine.hostName)
        if next == .done, let remaining = failing[task.type], remaining > 0 {
            failing[task.type] = remaining - 1
            next = .failed
        }
        if task.type == .renewCertificates {
            // A renewal takes two steps, so that tests can see whether hosts renew one at a time.
            next = known == nil ? .applying : failingRenewals.contains(machine.hostName) ? .failed : .done
        }
        guard next != known else { return }
        var status = HostTaskStatus(id: task.id, type: task.type, phase: next, since: now)
        if task.type == .snapshotDatastore, next == .done {
            status.result = SnapshotResult(
                json: ["path": "/var/lib/corbel/snapshots/one.db", "revision": 7, "totalSize": 4096])
        }
        if next == .reverted || next == .failed, case .reverts(let cause)? = faults[machine.hostName] {
            status.cause = cause
        }
        if next == .reverted || next == .failed {
            status.reason = .notHealthy
            status.message = "the kubelet did not become healthy"
        }
        machine.taskStatus = status
        if task.type != .renewCertificates { setNode(machine.hostName, isReady: next != .applying, &server, &site) }
        if next == .done { finish(&machine, task, &server, &site, now) }
    }

    private func phase(
        after phase: HostTaskStatus.Phase?, _ task: HostTask, _ host: String
    ) -> HostTaskStatus.Phase {
        switch phase {
        case nil where task.type == .bootstrap: return faults[host] == nil ? .done : .applying
        case nil: return task.target == nil ? .done : .prepared
        case .prepared: return task.gate == .proceed ? .applying : .prepared
        default:
            switch faults[host] {
            case .reverts: return .reverted
            case .fails: return .failed
            case nil: return .done
            }
        }
    }

    private mutating func finish(
        _ machine: inout HostMachine, _ task: HostTask, _ server: inout TestAPIServer, _ site: inout TestAPIServer?,
        _ now: Timestamp
    ) {
        switch task.type {
        case .bootstrap: join(&machine, &server, &site, now)
        case .removeDatastoreMember: removeMember(task.parameters.member ?? "", &server)
        case .moveDatastoreLeader: moveLeader(from: &machine, &server)
        case .renewCertificates:
            machine.certificates = HostCertificates(expires: now + .seconds(365 * 86_400), name: "apiserver")
        case .reset: machine.json["status", "datastore"] = nil
        default: break
        }
        if let target = task.target { machine.running = target }
    }

    private mutating func join(
        _ machine: inout HostMachine, _ server: inout TestAPIServer, _ site: inout TestAPIServer?, _ now: Timestamp
    ) {
        var node = Node(name: machine.hostName)
        node.set(.noPodNetwork, now: now)
        if site != nil { site?.put(node) } else { server.put(node) }
        guard machine.role == .controlPlane else { return }
        members += 1
        machine.json["status", "datastore"] = [
            "id": .string("member-\(members)"), "name": .string(machine.hostName), "leader": JSONValue(members == 1),
            "healthy": true,
        ]
        guard members == 1 else { return }
        var join = Secret(namespace: "site", name: ObjectName.joinSecret(machine.clusterName))
        join.labels = [WellKnown.clusterName: machine.clusterName]
        join.type = clusterSecretType
        let material = JSONValue.string(Base64.encode(Array("token".utf8)))
        join.json["data"] = ["control-plane": material, "worker": material]
        if site != nil { site?.put(join) } else { server.put(join) }
    }

    private func removeMember(_ id: String, _ server: inout TestAPIServer) {
        for machine in server.snapshot.list(HostMachine.self)
        where machine.json["status", "datastore", "id"]?.stringValue == id {
            guard !dead.contains(machine.hostName) else { continue }
            server.change(HostMachine.self, machine.name) { $0.json["status", "datastore", "healthy"] = false }
        }
    }

    private func moveLeader(from machine: inout HostMachine, _ server: inout TestAPIServer) {
        machine.json["status", "datastore", "leader"] = false
        let own = machine.name
        let next = server.snapshot.list(HostMachine.self).first {
            $0.role == .controlPlane && $0.name != own && $0.json["status", "datastore"] != nil
        }
        if let next { server.change(HostMachine.self, next.name) { $0.json["status", "datastore", "leader"] = true } }
    }

    /// Makes the nodes ready once the DaemonSet of the `cni` layer exists.
    public func startNetwork(to site: inout TestAPIServer) {
        guard site.snapshot[DaemonSet.key(namespace: "kube-system", name: "cni")] != nil else { return }
        for node in site.snapshot.list(Node.self) where node.awaitsNetwork {
            site.change(Node.self, node.name) {
                $0.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: Timestamp(seconds: 0))
            }
        }
    }

    private func setNode(_ host: String, isReady: Bool, _ server: inout TestAPIServer, _ site: inout TestAPIServer?) {
        server.change(Node.self, host) {
            $0.set(
                Condition(.ready, .init(isReady), reason: isReady ? "KubeletReady" : "KubeletDown"),
                now: Timestamp(seconds: 0))
        }
    }
}

extension Condition {
    /// The condition that a kubelet reports while its pods have no network.
    public static let noPodNetwork = Condition(
        .ready, .isFalse, reason: "KubeletNotReady",
        message: "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady")
}

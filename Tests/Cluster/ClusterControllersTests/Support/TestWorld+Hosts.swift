import ControlLoop
import CorbelAPI
import ClusterControllers

extension TestWorld {
    /// The hosts that have a HostMachine at the site.
    var members: [String] { site.snapshot.list(HostMachine.self).map(\.hostName).sorted() }

    /// Sets the hosts of the pool at an index of the spec. New hosts register first.
    mutating func setHosts(_ hosts: [String], pool: Int = 0) {
        for host in hosts where hub.get(EdgeHost.self, host) == nil { register(host) }
        edit { $0.changePool(pool) { $0["hosts"] = JSONValue(hosts) } }
    }

    /// Removes every pool but the control plane.
    mutating func removeWorkerPools() {
        edit { $0.json["spec", "pools"] = .array(Array(($0.spec["pools"]?.arrayValue ?? []).prefix(1))) }
    }

    /// Begins or ends the maintenance of a host.
    mutating func maintain(_ host: String, _ isInMaintenance: Bool = true) {
        hub.change(EdgeHost.self, host) { $0.isInMaintenance = isInMaintenance }
    }

    /// Cuts the power of a host, which becomes silent at its site.
    mutating func powerOff(_ host: String) {
        agents.dead.insert(host)
        let moment = now
        site.change(Node.self, host) { $0.set(Condition("Ready", .unknown, reason: "NodeStatusUnknown"), now: moment) }
    }

    /// Restores the power of a host, whose kubelet then reports again.
    mutating func powerOn(_ host: String) {
        agents.dead.remove(host)
        let moment = now
        site.change(Node.self, host) { $0.set(Condition("Ready", .isTrue, reason: "KubeletReady"), now: moment) }
    }
}

extension EdgeCluster {
    /// Changes the pool at an index of the spec.
    mutating func changePool(_ index: Int, _ change: (inout JSONValue) -> Void) {
        var pools = spec["pools"]?.arrayValue ?? []
        change(&pools[index])
        json["spec", "pools"] = .array(pools)
    }
}

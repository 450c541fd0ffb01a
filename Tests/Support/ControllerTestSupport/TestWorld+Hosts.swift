import ClusterControllers
import ControlLoop
public import CorbelAPI

extension TestWorld {
    /// The hosts that have a HostMachine at the site.
    public var members: [String] { site.snapshot.list(HostMachine.self).map(\.hostName).sorted() }

    /// Sets the hosts of the pool at an index of the spec. New hosts register first.
    public mutating func setHosts(_ hosts: [String], pool: Int = 0) {
        for host in hosts where hub.get(EdgeHost.self, host) == nil { register(host) }
        edit { $0.changePool(pool) { $0["hosts"] = JSONValue(hosts) } }
    }

    /// Removes every pool but the control plane.
    public mutating func removeWorkerPools() {
        edit { $0.json["spec", "pools"] = .array(Array(($0.spec["pools"]?.arrayValue ?? []).prefix(1))) }
    }

    /// Starts or ends the maintenance of a host.
    public mutating func maintain(_ host: String, _ isInMaintenance: Bool = true) {
        hub.change(EdgeHost.self, host) { $0.isInMaintenance = isInMaintenance }
    }

    /// Cuts the power of a host: its agent stops, and its Node becomes unreachable.
    public mutating func powerOff(_ host: String) {
        agents.dead.insert(host)
        let time = now
        site.change(Node.self, host) { $0.set(Condition(.ready, .unknown, reason: "NodeStatusUnknown"), now: time) }
    }

    /// Restores the power of a host, whose kubelet then reports again.
    public mutating func powerOn(_ host: String) {
        agents.dead.remove(host)
        let time = now
        site.change(Node.self, host) { $0.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: time) }
    }
}

extension EdgeCluster {
    /// Changes the pool at an index of the spec.
    public mutating func changePool(_ index: Int, _ change: (inout JSONValue) -> Void) {
        var pools = spec["pools"]?.arrayValue ?? []
        change(&pools[index])
        json["spec", "pools"] = .array(pools)
    }
}

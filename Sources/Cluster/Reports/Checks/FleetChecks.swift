public import CorbelAPI

/// Checks of the fleet's clusters and hosts.
public enum FleetChecks {
    /// Reports how many clusters are checked, so that nobody mistakes one namespace for the whole fleet.
    ///
    /// - Parameter namespace: The namespace; `nil` for all.
    public static func clusters(_ count: Int, in namespace: String?) -> CheckResult {
        let name = "clusters exist"
        let place = namespace.map { "in the namespace \($0)" } ?? "in all namespaces"
        guard count == 0 else { return .ok(name, "\(count) \(place)") }
        return .warning(
            name, namespace == nil ? "no project has a cluster" : "there are none \(place)",
            hint: namespace == nil
                ? "run `corbel cluster create` to create one" : "run `corbel cluster check -A` to check all namespaces")
    }

    /// Reports how many hosts are free, and the problems of each host that is not revoked.
    public static func hosts(_ hosts: [EdgeHost]) -> [CheckResult] {
        guard !hosts.isEmpty else {
            return [
                .failure(
                    "hosts have registered", "there are none",
                    hint: "run `corbel token create` to create a token for corbel-agent to register with")
            ]
        }
        let accepted = hosts.filter { !$0.isRevoked }
        let free = accepted.filter { $0.consumerCluster == nil && $0.isApproved }.count
        return [.ok("hosts have registered", "\(hosts.count), of which \(free) are approved and free")]
            + accepted.flatMap(host)
    }

    /// Returns the problems of a host; none if it is healthy.
    static func host(_ host: EdgeHost) -> [CheckResult] {
        if host.isRevoked {
            return [
                .failure(
                    "the hub accepts \(host.name)", "it is revoked",
                    hint: "name another host in the pool, or clear spec.revoked if you have the machine back")
            ]
        }
        var results: [CheckResult] = []
        if !host.isApproved {
            results.append(
                .warning(
                    "\(host.name) is approved", "it is waiting for approval",
                    hint: "compare its code, then run `corbel host approve \(host.name) -n \(host.namespace)`"))
        }
        if let agent = host.agent, agent.skew() != .supported {
            let series = AgentRelease.supportedSeries(ofHub: CorbelVersion.current).joined(separator: " and ")
            results.append(
                .failure(
                    "\(host.name) runs a supported agent",
                    "it runs \(agent.version), but Corbel \(CorbelVersion.current) supports only \(series)",
                    hint: "give the host a supported agent (docs/how-to/update-the-agents.md)"))
        }
        if host.inventory.encryption == .noRecoveryKey {
            results.append(
                .warning(
                    "the hub has the recovery key of \(host.name)", "a change of its TPM would lose its data",
                    hint: "give it an OS image of this release, which creates the key at its next boot"))
        }
        if host.isInMaintenance {
            // A host in maintenance may be powered off on purpose, so its reachability is not checked.
            return results + [
                .warning(
                    "\(host.name) is not in maintenance", "it is in maintenance, so updates skip it",
                    hint: "once the machine is back, run `corbel host maintain \(host.name) --end "
                        + "-n \(host.namespace)`")
            ]
        }
        switch host.condition(.reachable)?.status {
        case .isTrue: break
        case .isFalse:
            results.append(
                .failure(
                    "\(host.name) is reachable",
                    host.condition(.reachable)?.message ?? "it sends no heartbeats",
                    hint: "check its power, its network and its corbel-agent"))
        case .unknown, nil:
            results.append(
                .warning(
                    "\(host.name) is reachable", "no heartbeat has arrived yet",
                    hint: "repeat the command in a minute"))
        }
        return results
    }
}

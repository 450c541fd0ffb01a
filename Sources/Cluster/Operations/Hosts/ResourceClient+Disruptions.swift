public import CorbelAPI
public import Planning
import Reports
public import ResourceClient
public import Revisions

extension ResourceClient {
    /// Returns what taking a host down would do; `nil` unless it is a member of a cluster that its site runs, and that
    /// the user may read.
    ///
    /// - Parameter earlier: The hosts that go down before it, and stay down.
    public func disruptionPlan(
        of host: EdgeHost, after earlier: [String] = [], planning: any PlanningService, now: Timestamp
    ) async throws -> DisruptionPlan? {
        do {
            guard let name = host.consumerCluster,
                var cluster = try await find(EdgeCluster.self, namespace: host.namespace, name: name), cluster.isAtSite,
                cluster.members.contains(host.name)
            else { return nil }
            cluster.unavailableHosts += earlier
            let members = try await find(EdgeHost.self, namespace: host.namespace, names: cluster.members)
            let site = try await planning.workloads(at: cluster.key)
            return DisruptionPlan(of: host.name, in: cluster, members: members, site: site, now: now)
        } catch let error as StatusError where error.reason == .forbidden {
            return nil
        }
    }

    /// Returns the control-plane host that gets the request to shut a site down.
    ///
    /// - Throws: ``UserFacingError`` if the site cannot be shut down from the hub.
    public func shutdownHost(of cluster: EdgeCluster) async throws -> EdgeHost {
        guard cluster.isAtSite else { throw UserFacingError("\(cluster.name) is not running at its site yet") }
        if let stage = cluster.shutdown?.stage, stage != .starting {
            throw UserFacingError("\(cluster.name) is shutting down already, or is shut down")
        }
        let members = try await find(EdgeHost.self, namespace: cluster.namespace, names: cluster.members)
        if let old = members.first(where: { $0.agent?.has(.disruptionRequests) == false }) {
            throw UserFacingError("the agent of \(old.name) is too old for a shutdown", hint: "update the agents first")
        }
        let host = members.first {
            cluster.controlPlaneMembers.contains($0.name) && $0.isTrue(.reachable) && $0.outage == nil && !$0.isRevoked
        }
        guard let host else {
            throw UserFacingError(
                "no control-plane host of \(cluster.name) is reachable and has a working Kubernetes API",
                hint: "at the site, run `corbel-agent shutdown` on each host")
        }
        return host
    }
}

import ControlLoop
import CorbelAPI
import HubSync
import Testing

@Suite("Site reachability")
struct SiteReachabilityTests {
    private static let now = Timestamp(seconds: 10_000)

    private func adjusted(_ cluster: EdgeCluster, hosts state: Reachability) -> EdgeCluster {
        var snapshot = Snapshot()
        for (name, age) in [("a", 4000), ("b", 3600)] {
            var host = EdgeHost(namespace: "site", name: name)
            host.consumerCluster = cluster.name
            host.record(state, timeout: .seconds(3600), heartbeatAge: .seconds(age), now: Self.now)
            snapshot.insert(Unstructured(host))
        }
        var adjusted = cluster
        SiteReachability(of: cluster, in: snapshot).adjustHealth(of: &adjusted)
        return adjusted
    }

    @Test("An unreachable site shows the last heartbeat of any host, until it is reachable again")
    func showsLastHeartbeatTime() {
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.owner = .site
        cluster.members = ["a", "b"]
        cluster.health = HealthStatus(level: .green, findings: [])
        let unreachable = adjusted(cluster, hosts: .unreachable)
        #expect(unreachable.health?.level == .unknown)
        #expect(unreachable.reportedHealth == cluster.health)
        #expect(unreachable.lastHeartbeatTime == Timestamp(seconds: 6400))
        #expect(adjusted(unreachable, hosts: .reachable) == cluster)
    }
}

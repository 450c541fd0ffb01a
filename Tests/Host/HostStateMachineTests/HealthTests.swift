import HostStateMachine
import Testing

@Suite("Attribution of failures")
struct HealthTests {
    enum Verdict: Sendable { case healthy, host, cluster, unknown }

    struct Row: Sendable, CustomTestStringConvertible {
        var name: String
        var verdict: Verdict
        var report: HealthReport
        var requiresLink = false
        var requiresPodNetwork = true
        var testDescription: String { name }

        init(
            _ name: String, _ verdict: Verdict, requiresLink: Bool = false, requiresPodNetwork: Bool = true,
            _ change: (inout HealthReport) -> Void
        ) {
            self.name = name
            self.verdict = verdict
            self.requiresLink = requiresLink
            self.requiresPodNetwork = requiresPodNetwork
            report = HealthReport(
                network: .healthy, agent: .healthy, kubelet: .healthy, node: .healthy, etcdMember: .healthy,
                etcdMembers: 3,
                probes: [.init(name: "p", signal: .healthy)], quorum: .healthy, apiServer: .healthy,
                hubLink: .unknown)
            change(&report)
        }
    }

    private static let down = HealthSignal.failing("down")

    @Test(
        "The verdict on a health report",
        arguments: [
            Row("healthy", .healthy) { _ in },
            Row("network", .host) { $0.network = down },
            Row("kubelet, although the cluster is down too", .host) {
                $0.kubelet = down
                $0.apiServer = down
            },
            Row("own member while the others have a quorum", .host) { $0.etcdMember = down },
            Row("own member without a quorum", .cluster) {
                $0.etcdMember = down
                $0.quorum = down
            },
            Row("a lone member is its own quorum", .host) {
                $0.etcdMembers = 1
                $0.etcdMember = down
                $0.quorum = down
            },
            Row("a lone control plane is its own API server", .host) {
                $0.etcdMembers = 1
                $0.apiServer = down
            },
            Row("quorum", .cluster) { $0.quorum = down },
            Row("API server", .cluster) { $0.apiServer = down },
            Row("node not Ready", .host) { $0.node = down },
            Row("node not Ready without an API server", .cluster) {
                $0.node = down
                $0.apiServer = down
            },
            Row("node without a pod network, even if it is the only one", .cluster) {
                ($0.node, $0.awaitsPodNetwork, $0.etcdMembers) = (down, true, 1)
            },
            Row("node without a pod network that needs none yet", .healthy, requiresPodNetwork: false) {
                ($0.node, $0.awaitsPodNetwork) = (down, true)
            },
            Row("node not Ready for another reason", .host, requiresPodNetwork: false) { $0.node = down },
            Row("system pods, even on the only host", .cluster) { ($0.systemPods, $0.etcdMembers) = (down, 1) },
            Row("a probe", .host) { $0.probes[0].signal = down },
            Row("a probe without a quorum", .cluster) {
                $0.probes[0].signal = down
                $0.quorum = down
            },
            Row("worker, which does not know the quorum", .healthy) {
                $0.etcdMember = nil
                $0.quorum = .unknown
            },
            Row("a link that is not required", .healthy) { $0.hubLink = down },
            Row("a link that is required", .cluster, requiresLink: true) { $0.hubLink = down },
            Row("an unknown signal is not a failure", .unknown) { $0.kubelet = .unknown },
            Row("a failure outweighs an unknown signal", .cluster) {
                $0.node = .unknown
                $0.apiServer = down
            },
        ])
    func table(_ row: Row) {
        let verdict: Verdict =
            switch HealthVerdict.judge(
                row.report, requiringHubLink: row.requiresLink, requiringPodNetwork: row.requiresPodNetwork)
            {
            case .healthy: .healthy
            case .hostFailing: .host
            case .clusterFailing: .cluster
            case .unknown: .unknown
            }
        #expect(verdict == row.verdict)
    }
}

@Suite("Taking down a member of etcd")
struct EtcdDowntimeCheckTests {
    struct Row: Sendable {
        var isHealthy = true
        var uptime = 3600
        var voters: Int
        var others: Int
        var mayGoDown: Bool
    }

    @Test(
        "A host may go down if etcd keeps its quorum without it or has none to lose",
        arguments: [
            Row(voters: 3, others: 2, mayGoDown: true), Row(voters: 3, others: 1, mayGoDown: false),
            Row(voters: 2, others: 1, mayGoDown: false), Row(voters: 1, others: 0, mayGoDown: true),
            Row(voters: 5, others: 3, mayGoDown: true), Row(voters: 5, others: 2, mayGoDown: false),
            Row(voters: 0, others: 0, mayGoDown: true), Row(isHealthy: false, voters: 3, others: 0, mayGoDown: true),
            Row(isHealthy: false, uptime: 119, voters: 3, others: 2, mayGoDown: false),
            Row(isHealthy: false, uptime: 120, voters: 3, others: 2, mayGoDown: true),
            Row(uptime: 1, voters: 3, others: 2, mayGoDown: true),
        ])
    func downtime(_ row: Row) {
        let check = EtcdDowntimeCheck(
            isHealthy: row.isHealthy, uptime: .seconds(row.uptime), voters: row.voters, healthyOthers: row.others)
        #expect((check.refusal == nil) == row.mayGoDown)
        #expect(check.refusal.map { $0.kind == .unavailable } ?? true)
    }
}

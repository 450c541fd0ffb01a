import HostStateMachine
import Testing

@Suite("Attribution of failures")
struct HealthTests {
    enum Verdict: Sendable { case healthy, host, cluster, unknown }

    struct Row: Sendable, CustomTestStringConvertible {
        var name: String
        var verdict: Verdict
        var report: HealthReport
        var requiresPodNetwork = true
        var testDescription: String { name }

        init(
            _ name: String, _ verdict: Verdict, requiresPodNetwork: Bool = true,
            _ change: (inout HealthReport) -> Void
        ) {
            self.name = name
            self.verdict = verdict
            self.requiresPodNetwork = requiresPodNetwork
            report = HealthReport(
                network: .healthy, agent: .healthy, nodeService: .healthy, node: .healthy, datastoreMember: .healthy,
                datastoreMembers: 3,
                probes: [.init(name: "p", signal: .healthy)], quorum: .healthy, apiServer: .healthy)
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
                $0.nodeService = down
                $0.apiServer = down
            },
            Row("own member while the others have a quorum", .host) { $0.datastoreMember = down },
            Row("own member without a quorum", .cluster) {
                $0.datastoreMember = down
                $0.quorum = down
            },
            Row("a lone member is its own quorum", .host) {
                $0.datastoreMembers = 1
                $0.datastoreMember = down
                $0.quorum = down
            },
            Row("a lone control plane is its own API server", .host) {
                $0.datastoreMembers = 1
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
                ($0.node, $0.awaitsPodNetwork, $0.datastoreMembers) = (down, true, 1)
            },
            Row("node without a pod network that needs none yet", .healthy, requiresPodNetwork: false) {
                ($0.node, $0.awaitsPodNetwork) = (down, true)
            },
            Row("node not Ready for another reason", .host, requiresPodNetwork: false) { $0.node = down },
            Row("system pods, even on the only host", .cluster) { ($0.systemPods, $0.datastoreMembers) = (down, 1) },
            Row("a probe", .host) { $0.probes[0].signal = down },
            Row("a probe without a quorum", .cluster) {
                $0.probes[0].signal = down
                $0.quorum = down
            },
            Row("worker, which does not know the quorum", .healthy) {
                $0.datastoreMember = nil
                $0.quorum = .unknown
            },
            Row("an unknown signal is not a failure", .unknown) { $0.nodeService = .unknown },
            Row("a failure outweighs an unknown signal", .cluster) {
                $0.node = .unknown
                $0.apiServer = down
            },
        ])
    func attributesFailure(_ row: Row) {
        let verdict: Verdict =
            switch HealthVerdict.evaluate(
                row.report, requiringPodNetwork: row.requiresPodNetwork)
            {
            case .healthy: .healthy
            case .hostFailing: .host
            case .clusterFailing: .cluster
            case .unknown: .unknown
            }
        #expect(verdict == row.verdict)
    }
}

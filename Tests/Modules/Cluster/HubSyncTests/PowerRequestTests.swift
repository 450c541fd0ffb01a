import CorbelAPI
import HubSync
import Testing

@Suite("Which hosts a user may switch or install")
struct PowerRequestTests {
    @Test(
        arguments: [
            ("running", "status on eject"), ("draining", "status on eject"), ("unlinked", "status on eject"),
            ("second voter", "status on eject"), ("maintenance", "status on shutdown off cycle eject"),
            ("hung", "status on shutdown off cycle eject"), ("fenced", "status eject"),
            ("spare", "status on shutdown off cycle install eject"), ("revoked", "status on shutdown off cycle eject"),
        ])
    func allows(state: String, actions: String) throws {
        var host = EdgeHost(namespace: "default", name: "till")
        (host.isInMaintenance, host.isRevoked) = (state == "maintenance", state == "revoked")
        host.certificateExpiry = Timestamp(seconds: 1)
        let isReachable = !["hung", "fenced", "unlinked"].contains(state)
        host.set(Condition(.reachable, .init(isReachable), reason: .ready), now: Timestamp(seconds: 0))
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.members = ["spare", "revoked"].contains(state) ? [] : ["till"]
        cluster.fences = state == "fenced" ? [Fence(json: ["host": "till", "phase": "Evacuating"])] : []
        let phase = ["maintenance": "Granted", "second voter": "Granted", "draining": "Draining"][state] ?? "Pending"
        cluster.disruptions = [
            DisruptionRequest(json: ["host": "till", "reason": "Maintenance", "phase": .string(phase)])
        ]
        let finding = HealthStatus.Finding(level: .yellow, reason: .hostUnreachable, message: "").about(host: "till")
        cluster.health = HealthStatus(level: .yellow, findings: state == "hung" ? [finding] : [])
        cluster.memberDetails = ["till", "b", "c"].map {
            MemberStatus(json: [
                "name": .string($0), "datastore": $0 == "c" && state == "second voter" ? "Unhealthy" : "Voter",
            ])
        }
        let allowed = try PowerRequest.Action.allCases.map(\.rawValue).filter {
            try PowerRequest(json: ["action": .string($0)]).blocker(for: host, in: cluster) == nil
        }
        #expect(allowed.joined(separator: " ") == actions)
    }
}

import CorbelAPI
import Testing

@Suite struct FaultTests {
    private func finding(_ reason: String, _ kind: String, _ name: String, of workload: String? = nil) -> JSONValue {
        var json: JSONValue = [
            "reason": .string(reason), "message": .string(name),
            "subject": ["kind": .string(kind), "name": .string(name)],
        ]
        json["workload"] = workload.map { ["kind": "Deployment", "name": .string($0)] }
        return json
    }

    @Test("The findings of one workload or of one host that is down are one fault, with the cause first")
    func groupsByCause() {
        let findings = [
            finding("LayerNotReady", "Deployment", "till"), finding("CrashLoopBackOff", "Pod", "till-1", of: "till"),
            finding("CrashLoopBackOff", "Pod", "till-2", of: "till"),
            finding("ImagePullBackOff", "Pod", "scanner-1", of: "scanner"), finding("NodeNotReady", "EdgeHost", "a"),
            finding("HostUnreachable", "EdgeHost", "a"), finding("ResourceThreshold", "EdgeHost", "a"),
        ]
        let faults = Fault.all(in: findings.map { HealthStatus.Finding(json: $0) })
        #expect(faults.map(\.message) == ["till-1 (and 1 more pod)", "scanner-1", "a", "a"])
        #expect(
            faults.map { $0.cause.reason } == [
                .crashLoopBackOff, .imagePullBackOff, .hostUnreachable, .resourceThreshold,
            ])
    }
}

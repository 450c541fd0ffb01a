/// The health findings that have one cause: those about one workload and its pods, or about one host that is down.
public struct Fault: Sendable, Hashable {
    /// The reasons that follow from each other, the cause first.
    private static let ofHost: [HealthStatus.Reason?] = [
        .hostUnreachable, .hostBooting, .hostLeaving, .nodeMissing, .nodeNotReady, .datastoreMemberUnhealthy,
    ]
    private static let ofWorkload: [HealthStatus.Reason?] = [
        .imagePullBackOff, .createContainerError, .crashLoopBackOff, .podUnschedulable, .systemPodNotReady,
        .layerNotReady,
    ]

    /// The workload, the host or the other object that has the fault; `nil` for the cluster as a whole.
    public let object: ObjectKey?
    /// The cause, and then its consequences.
    public private(set) var findings: [HealthStatus.Finding]

    /// Groups findings, and keeps their order.
    public static func all(in findings: [HealthStatus.Finding]) -> [Fault] {
        var faults: [Fault] = []
        for finding in findings {
            let object = (finding.workload ?? finding.subject)?.key
            let related = [ofHost, ofWorkload].first { $0.contains(finding.reason) } ?? []
            guard object != nil,
                let index = faults.firstIndex(where: { $0.object == object && related.contains($0.cause.reason) })
            else {
                faults.append(Fault(object: object, findings: [finding]))
                continue
            }
            let rank = { (finding: HealthStatus.Finding) in related.firstIndex(of: finding.reason) ?? 0 }
            faults[index].findings.insert(
                finding, at: rank(finding) < rank(faults[index].cause) ? 0 : faults[index].findings.count)
        }
        return faults
    }

    public var cause: HealthStatus.Finding { findings[0] }
    public var layer: String? { findings.lazy.compactMap { $0.layer }.first }

    /// The message of the cause, and how many other pods have the same.
    public var message: String {
        let others = findings.count { $0.reason == cause.reason && $0.workload != nil } - 1
        return cause.message + (others > 0 ? " (and \(others) more \(others == 1 ? "pod" : "pods"))" : "")
    }
}

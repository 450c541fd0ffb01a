public import CorbelAPI

/// What runs at a site, reduced to what decides where pods fit and whether they can be evicted.
///
/// The site's leader makes the report when the hub requests it for a plan or a forecast, and nothing stores it. It has
/// no images, commands, environment variables or annotations, which may contain secrets.
public struct SiteWorkloads: NestedObject {
    public final class Fields: Sendable {
        public let objects = Field<[JSONValue]>(
            "objects", "The outlines of the nodes, the pods and their disruption budgets.")
        public let unmigratableMachines = Field<[UnmigratableMachine]>(
            "unmigratableMachines", "The virtual machines that a drain does not migrate.")
        public let localVolumes = Field<[String: String]>(
            "localVolumes", "The host of each volume that only one node can use, by its claim as NAMESPACE/NAME.")
        public let failingProbes = Field<[String]>(
            "failingProbes", "A sentence for each probe of the running layers that fails now.")
        public let omission = Field<String?>("omission", "Why the report has no objects, such as their number.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Returns the problems that the workloads cause for an update.
    ///
    /// - Parameters:
    ///   - leaving: The hosts that leave the cluster.
    ///   - successors: For each of them that is replaced, the host that joins in its place.
    public func findings(
        for plan: UpdatePlan, leaving: [String] = [], successors: [String: String] = [:]
    ) -> [Finding] {
        let machines = self.unmigratableMachines.prefix(UnmigratableMachine.limit)
        let ofMachines: [Finding] = machines.compactMap { $0.finding(for: plan, leaving: leaving) }
        let takesHostsDown = !leaving.isEmpty || plan.hosts.contains { $0.impact.touchesHosts }
        return leaving.compactMap(lostVolumes) + drainFindings(for: plan, leaving: leaving, successors: successors)
            + ofMachines + (takesHostsDown ? probeFindings : [])
    }

    /// These only warn: the site holds the host back by itself, and a probe often fails only for minutes.
    var probeFindings: [Finding] {
        self.failingProbes.prefix(20).map {
            Finding(
                .warns, .probeFailing, message: "no host goes down while \(DryRunVerdict.excerpt(of: $0))",
                remedy: "see that it passes; if it cannot, set spec.update.ignoreProbes of the EdgeCluster")
        }
    }

    /// A claim counts even if no pod uses it now.
    private func lostVolumes(of host: String) -> Finding? {
        let claims = self.localVolumes.filter { $0.value == host }.keys.sorted()
        guard !claims.isEmpty else { return nil }
        let names = DryRunVerdict.excerpt(of: claims.prefix(5).joined(separator: ", "))
        return Finding(
            .risks, .localVolumeLost, host: host,
            message: "\(host) has the only copy of the data of the PersistentVolumeClaim\(claims.count > 1 ? "s" : "") "
                + "\(names)\(claims.count > 5 ? " and \(claims.count - 5) more" : ""), which its removal loses",
            remedy: "copy that data elsewhere first, or keep \(host)")
    }
}

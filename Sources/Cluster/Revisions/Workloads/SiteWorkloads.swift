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
        return drainFindings(for: plan, leaving: leaving, successors: successors) + ofMachines
    }
}

public import CorbelAPI

/// A running virtual machine of KubeVirt that a drain does not live-migrate.
public struct UnmigratableMachine: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The VirtualMachineInstance, as NAMESPACE/NAME.")
        public let host = Field<String>("host", "The host that runs it.")
        public let evictionStrategy = Field<String>("evictionStrategy", "Its own strategy, or KubeVirt's default.")
        public let cause = Field<String?>("cause", "Why it cannot migrate; absent if only its strategy prevents that.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The most machines in a report.
    public static let limit = 100
    public static let instanceKind = GroupKind("kubevirt.io", "VirtualMachineInstance")
    public static let configurationKind = GroupKind("kubevirt.io", "KubeVirt")

    /// Returns `nil` if the instance does not run, migrates when its pod is evicted, or leaves that to a controller of
    /// its own (`External`). This follows KubeVirt's admission webhook for evictions.
    ///
    /// - Parameter configuration: The cluster's object of the kind KubeVirt.
    public init?(_ instance: Unstructured, configuration: Unstructured?) {
        let given = instance.spec["evictionStrategy"] ?? configuration?.spec["configuration", "evictionStrategy"]
        let strategy = given?.stringValue ?? "None"
        let condition = instance.status["conditions"]?.arrayValue?.first { $0["type"] == "LiveMigratable" }
        let isMigratable = condition?["status"] == "True"
        guard instance.status["phase"] == "Running", strategy != "External", !isMigratable || strategy == "None"
        else { return nil }
        json = [:]
        self.name = "\(instance.namespace)/\(instance.name)"
        self.host = instance.status["nodeName"]?.stringValue ?? ""
        self.evictionStrategy = strategy
        guard !isMigratable else { return }
        let cause = (condition?["message"] ?? condition?["reason"])?.stringValue ?? "it is not LiveMigratable"
        self.cause = String(cause.prefix(300))
    }

    /// Returns what a change does to the machine; `nil` if it does not drain the machine's host.
    func finding(for plan: UpdatePlan, leaving: [String]) -> Finding? {
        // A single host is not drained, and its plan announces downtime.
        finding(draining: leaving + (plan.hosts.count > 1 ? plan.drainedHosts : []))
    }

    func finding(draining drained: [String]) -> Finding? {
        guard drained.contains(self.host) else { return nil }
        let cause = DryRunVerdict.excerpt(of: self.cause ?? "its evictionStrategy is None")
        let message = "the virtual machine \(DryRunVerdict.excerpt(of: self.name)) cannot migrate, and"
        guard self.evictionStrategy != "LiveMigrate" else {
            return Finding(
                .blocks, .virtualMachineNotMigrated, host: self.host,
                message: "\(message) blocks the drain of \(self.host): \(cause)",
                remedy: "stop it for the drain, or restart it with evictionStrategy: LiveMigrateIfPossible")
        }
        return Finding(
            .risks, .virtualMachineNotMigrated, host: self.host,
            message: "\(message) is shut down when \(self.host) is drained: \(cause)",
            remedy: self.cause == nil
                ? "restart it with evictionStrategy: LiveMigrate, or accept its downtime"
                : "remove the cause and restart it, or accept its downtime")
    }
}

/// The number of pods that must stay up during evictions (policy/v1 PodDisruptionBudget).
public struct PodDisruptionBudget: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.policy, version: "v1", kind: "PodDisruptionBudget", plural: "poddisruptionbudgets",
        shortNames: ["pdb"],
        schema: .object(
            "Limits how many pods evictions may disrupt at the same time.",
            [
                "spec": .object(
                    "The desired behaviour of the budget.",
                    [
                        "minAvailable": Schema(
                            .intOrString, "The number or percentage of pods that must stay available."),
                        "maxUnavailable": Schema(
                            .intOrString, "The number or percentage of pods that may be unavailable."),
                        "selector": .labelSelector,
                        "unhealthyPodEvictionPolicy": .string(
                            "When unhealthy pods may be evicted: IfHealthyBudget or AlwaysAllow."),
                    ]),
                "status": .workloadStatus("The observed state of the pods."),
            ]),
        columns: [
            .init("Min Available", .field(["spec", "minAvailable"])),
            .init("Max Unavailable", .field(["spec", "maxUnavailable"])),
            .init("Allowed Disruptions", "integer", .field(["status", "disruptionsAllowed"])),
            .age,
        ], isBuiltIn: true)

    public var disruptionsAllowed: Int { json["status", "disruptionsAllowed"]?.intValue ?? 0 }
    public var currentHealthy: Int { json["status", "currentHealthy"]?.intValue ?? 0 }
    public var desiredHealthy: Int { json["status", "desiredHealthy"]?.intValue ?? 0 }

    /// Whether evicting a pod that the budget covers uses one of its allowed disruptions. A pod that is not ready
    /// uses none while enough others are healthy, or if `unhealthyPodEvictionPolicy` always allows its eviction.
    public func counts(_ pod: Pod) -> Bool {
        guard pod.isSubjectToBudgets, !pod.isReady else { return pod.isSubjectToBudgets }
        if spec["unhealthyPodEvictionPolicy"]?.stringValue == "AlwaysAllow" { return false }
        return desiredHealthy == 0 || currentHealthy < desiredHealthy
    }
}

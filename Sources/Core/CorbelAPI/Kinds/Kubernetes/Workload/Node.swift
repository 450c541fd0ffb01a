/// A member of a Kubernetes cluster (core/v1 Node), with the fields that Corbel reads.
public struct Node: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.core, version: "v1", kind: "Node", plural: "nodes", shortNames: ["no"], scope: .cluster,
        schema: .object(
            "A host as Kubernetes sees it.",
            [
                "spec": .object(
                    "The desired state of the node.",
                    [
                        "unschedulable": .boolean("Whether new pods cannot be scheduled on the node."),
                        "providerID": .string("The provider's unique ID of the machine."),
                        "podCIDR": .string("The address range of the node's pods."),
                        "taints": .array("The taints of the node.", of: .anyObject("A taint.")),
                    ]),
                "status": .workloadStatus("The state that the kubelet reports."),
            ]),
        columns: [
            .init("Ready", .condition(.ready)), .init("Unschedulable", "boolean", .field(["spec", "unschedulable"])),
            .age,
            .init("Version", .field(["status", "nodeInfo", "kubeletVersion"])),
            .init("OS-Image", .field(["status", "nodeInfo", "osImage"]), wide: true),
        ],
        isBuiltIn: true, selectableFields: [["spec", "unschedulable"]])

    public var isUnschedulable: Bool {
        get { json["spec", "unschedulable"]?.boolValue ?? false }
        set { json["spec", "unschedulable"] = newValue ? true : nil }
    }

    public var isReady: Bool { isTrue(.ready) }

    /// Whether the kubelet has stopped reporting, so that the node controller has set Ready to Unknown.
    public var isUnreachable: Bool { condition(.ready)?.status == .unknown }

    /// The system information that the kubelet reports (core/v1 NodeSystemInfo).
    public var nodeInfo: JSONValue? { json["status", "nodeInfo"] }

    /// Whether a missing pod network is the only reason that the node is not ready. Other pods install that network
    /// once the node exists. The kubelet reports the reason, and puts several reasons in brackets.
    public var awaitsNetwork: Bool {
        guard let ready = condition(.ready), ready.status == .isFalse else { return false }
        return ready.message.contains("reason:NetworkPluginNotReady") && !ready.message.hasPrefix("[")
    }

    public var kubeletVersion: String? { json["status", "nodeInfo", "kubeletVersion"]?.stringValue }
}

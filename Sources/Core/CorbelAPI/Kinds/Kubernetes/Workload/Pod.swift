/// A pod (core/v1 Pod), with the fields that Corbel reads.
public struct Pod: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.core, version: "v1", kind: "Pod", plural: "pods", shortNames: ["po"],
        schema: .object(
            "Containers that run together on one node.",
            ["spec": .podSpec, "status": .workloadStatus("The state that the kubelet reports.")]),
        columns: [
            .init("Ready", .condition(.ready)), .init("Status", .field(["status", "phase"])),
            .age,
            .init("IP", .field(["status", "podIP"]), wide: true),
            .init("Node", .field(["spec", "nodeName"]), wide: true),
        ],
        isBuiltIn: true, selectableFields: [["spec", "nodeName"], ["status", "phase"]])

    public var nodeName: String? {
        get { json["spec", "nodeName"]?.stringValue }
        set { json["spec", "nodeName"] = newValue.map { .string($0) } }
    }

    public var isReady: Bool { isTrue(.ready) }
    public var phase: String { json["status", "phase"]?.stringValue ?? "Pending" }
    public var isFinished: Bool { phase == "Succeeded" || phase == "Failed" }

    /// Whether disruption budgets apply to the pod's eviction (policy/v1 Eviction). They do not apply before it runs,
    /// nor when it has finished or is being deleted.
    public var isSubjectToBudgets: Bool { phase != "Pending" && !isFinished && !isDeleting }

    /// Whether the kubelet runs the pod from a file, so that no API request can stop it.
    public var isMirror: Bool { annotation("kubernetes.io/config.mirror") != nil }

    /// Whether the pod runs a virtual machine of KubeVirt.
    public var runsVirtualMachine: Bool { label("kubevirt.io") == "virt-launcher" }

    public var isFromDaemonSet: Bool { controllerReference?.kind == "DaemonSet" }

    /// The statuses of the init containers, then those of the other containers (core/v1 ContainerStatus).
    public var containerStatuses: [JSONValue] {
        ["initContainerStatuses", "containerStatuses"].flatMap { json["status", $0]?.arrayValue ?? [] }
    }

    /// The PersistentVolumeClaims that the pod uses, as `namespace/name`. An ephemeral volume's claim is named after
    /// the pod and the volume.
    public var volumeClaims: [String] {
        (spec["volumes"]?.arrayValue ?? []).compactMap { volume in
            if let name = volume["persistentVolumeClaim", "claimName"]?.stringValue { return "\(namespace)/\(name)" }
            return volume["ephemeral"].map { _ in "\(namespace)/\(name)-\(volume["name"]?.stringValue ?? "")" }
        }
    }
}

extension Schema {
    static let podSpec: Schema = {
        var spec = Schema.anyObject("The desired state of the pod.")
        spec.properties = [
            "nodeName": .string("The node that runs the pod."),
            "containers": .array("Its containers.", of: .anyObject("A container."), .map(keys: ["name"])),
        ]
        return spec
    }()

    static let podTemplate = Schema.object(
        "The template for new pods.", ["metadata": .anyObject("Labels and annotations."), "spec": .podSpec])

    /// The status of a workload: its conditions and any other fields that Kubernetes writes.
    static func workloadStatus(_ description: String) -> Schema {
        var status = Schema.anyObject(description)
        status.properties = [
            "conditions": .array(
                "The conditions that the kubelet or a controller reports.", of: .anyObject("A condition."),
                .map(keys: ["type"]))
        ]
        return status
    }
}

/// The part of a pod's log to read (core/v1 PodLogOptions).
public struct PodLogOptions: Sendable, Hashable {
    public var container: String
    /// Whether to read the container's previous run.
    public var isPrevious: Bool
    /// The number of lines from the end.
    public var tailLines: Int

    public init(container: String, isPrevious: Bool, tailLines: Int) {
        self.container = container
        self.isPrevious = isPrevious
        self.tailLines = tailLines
    }
}

extension Unstructured {
    /// The `metadata` and `spec` of the pods that the object creates, or of the Pod that it is; `nil` for others.
    public var podTemplate: JSONValue? {
        let candidates = [json, spec["template"], spec["jobTemplate", "spec", "template"]]
        return candidates.compactMap(\.self).first { $0["spec", "containers"] != nil }
    }
}

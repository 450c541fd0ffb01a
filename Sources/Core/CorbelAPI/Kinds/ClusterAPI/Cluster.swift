/// Cluster API's Cluster (contract v1beta2): the root of a cluster's objects.
public struct Cluster: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "Cluster", plural: "clusters", shortNames: ["cl"],
        categories: ["cluster-api"],
        schema: .object(
            "The top-level object of a cluster in Cluster API.",
            [
                "spec": .object(
                    "The desired state of the cluster.",
                    [
                        "paused": .boolean("Whether reconciliation is paused."),
                        "clusterNetwork": .anyObject("The address ranges of pods and services."),
                        "controlPlaneEndpoint": .endpoint,
                        "controlPlaneRef": .contractReference("The control plane."),
                        "infrastructureRef": .contractReference("The infrastructure."),
                        "availabilityGates": .array(
                            "Additional conditions that determine whether the cluster is available.",
                            of: .anyObject("A gate.")),
                    ]),
                "status": .object(
                    "The observed state of the cluster.",
                    [
                        "conditions": .conditions,
                        "initialization": .object(
                            "The milestones of provisioning that have been reached.",
                            [
                                "infrastructureProvisioned": .boolean(
                                    "Whether the infrastructure has been provisioned."),
                                "controlPlaneInitialized": .boolean("Whether the API server has answered a request."),
                            ]),
                        "controlPlane": .anyObject("The replica counts of the control plane."),
                        "workers": .anyObject("The replica counts of the workers."),
                        "phase": .string(
                            "A summary of the state.",
                            oneOf: ["Pending", "Provisioning", "Provisioned", "Deleting", "Failed", "Unknown"]),
                        "observedGeneration": .integer("The latest generation that the controller has observed."),
                    ]),
            ]),
        columns: [
            .init("Available", .condition("Available"), "Whether the cluster can be used."),
            .init("Phase", .field(["status", "phase"]), "A summary of the state."),
            .init("Paused", "boolean", .field(["spec", "paused"]), "Whether reconciliation is paused."),
            .age,
        ])

    public var isPaused: Bool {
        get { json["spec", "paused"]?.boolValue ?? false }
        set { json["spec", "paused"] = newValue ? true : nil }
    }

    public var infrastructureProvisioned: Bool {
        get { json["status", "initialization", "infrastructureProvisioned"]?.boolValue ?? false }
        set { json["status", "initialization", "infrastructureProvisioned"] = .bool(newValue) }
    }

    public var controlPlaneInitialized: Bool {
        get { json["status", "initialization", "controlPlaneInitialized"]?.boolValue ?? false }
        set { json["status", "initialization", "controlPlaneInitialized"] = .bool(newValue) }
    }
}

extension Schema {
    static let endpoint = Schema.object(
        "The endpoint at which clients reach the API server.",
        ["host": .string("The host name or IP address."), "port": .integer("The port.", 0...65535)])

    /// `ContractVersionedObjectReference` of Cluster API v1beta2: no version, no namespace.
    static func contractReference(_ description: String) -> Schema {
        .object(
            description,
            ["apiGroup": .string("The group."), "kind": .string("The kind."), "name": .string("The name.")])
    }

    static let labelSelector = Schema.object(
        "Selects objects by their labels (metav1 LabelSelector).",
        [
            "matchLabels": .strings("The required labels and their values."),
            "matchExpressions": .array(
                "Further requirements, all of which must be met.",
                of: .object(
                    "A requirement.", required: ["key", "operator"],
                    [
                        "key": .string("The label's key."),
                        "operator": .string(
                            "The relation between the label and the values.",
                            oneOf: ["In", "NotIn", "Exists", "DoesNotExist"]),
                        "values": .array("The values.", of: Schema(.string)),
                    ])),
        ]
    ).atomic
}

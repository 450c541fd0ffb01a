/// Corbel's infrastructure for a whole cluster (Cluster API's InfraCluster contract).
public struct HostCluster: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.infrastructure, version: "v1beta1", kind: "HostCluster", plural: "hostclusters",
        categories: ["cluster-api"],
        schema: .object(
            "The infrastructure of a cluster, managed by Corbel's infrastructure provider for Cluster API.",
            [
                "spec": .object("The desired state of the infrastructure.", ["controlPlaneEndpoint": .endpoint]),
                "status": .object(
                    "The observed state of the infrastructure.",
                    [
                        "initialization": .object(
                            "The milestones of provisioning that have been reached.",
                            ["provisioned": .boolean("Whether the infrastructure has been provisioned.")]
                        ),
                        "failureDomains": .array(
                            "The failure domains of the cluster.", of: .anyObject("A failure domain.")),
                        "conditions": .conditions,
                    ]),
            ]),
        columns: [
            .init("Ready", .condition("Ready")), .init("Endpoint", .field(["spec", "controlPlaneEndpoint", "host"])),
            .age,
        ])

    public var isProvisioned: Bool {
        get { json["status", "initialization", "provisioned"]?.boolValue ?? false }
        set { json["status", "initialization", "provisioned"] = .bool(newValue) }
    }
}

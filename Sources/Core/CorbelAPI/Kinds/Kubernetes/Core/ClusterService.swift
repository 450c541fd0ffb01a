/// A network service (core/v1 Service).
///
/// A hub has only the service for its own API, as every Kubernetes cluster has, and accepts no others. kubectl and
/// Kubernetes' end-to-end tests look for it first.
public struct ClusterService: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.core, version: "v1", kind: "Service", plural: "services", shortNames: ["svc"],
        categories: ["all"],
        schema: .object(
            "A network service. A hub has only the one for its own API.",
            [
                "spec": .anyObject("The desired state of the service."),
                "status": .anyObject("The observed state of the service."),
            ]),
        columns: [
            .init("Type", .field(["spec", "type"])), .init("Cluster-IP", .field(["spec", "clusterIP"])),
            .age,
        ], isBuiltIn: true, isReadOnly: true)

    /// The service for the API itself. It has no address, since a client that reads it has already reached the API.
    public static let ofAPI: ClusterService = {
        var service = ClusterService(namespace: "default", name: "kubernetes")
        service.labels = ["component": "apiserver", "provider": "kubernetes"]
        service.spec = [
            "type": "ClusterIP", "clusterIP": "None", "clusterIPs": ["None"], "sessionAffinity": "None",
            "ports": [["name": "https", "protocol": "TCP", "port": 443, "targetPort": 443]],
        ]
        service.status = ["loadBalancer": [:]]
        return service
    }()
}

/// A snapshot of a site's etcd, taken by an agent before a step that cannot be undone without it.
public struct EtcdSnapshot: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "EtcdSnapshot", plural: "etcdsnapshots",
        categories: ["corbel"],
        schema: .object(
            "A snapshot of a site's etcd, taken before a step that cannot be undone without it.", required: ["spec"],
            [
                "spec": .object(
                    "The snapshot to take.", required: ["clusterName", "hostName"],
                    [
                        "clusterName": .name("The name of the EdgeCluster."),
                        "hostName": .name("The host that takes the snapshot."),
                        "reason": .string("Why the snapshot is taken."),
                    ]),
                "status": .object(
                    "The snapshot that was taken.",
                    [
                        "path": .string("The path of the file on the host."),
                        "bytes": .integer("The size of the file in bytes."),
                        "digest": .string("The SHA-256 digest of the file."),
                        "revision": .integer("The etcd revision of the snapshot."),
                        "completedAt": .time("When the snapshot was complete."), "conditions": .conditions,
                    ]),
            ]),
        columns: [
            .init("Cluster", .field(["spec", "clusterName"])), .init("Host", .field(["spec", "hostName"])),
            .init("Bytes", "integer", .field(["status", "bytes"])),
            .age,
        ])
}

/// Corbel's control-plane provider (Cluster API's control-plane contract): one, three or five hosts that also run the
/// datastore, updated in place.
public struct EdgeControlPlane: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the control plane.", .required)
        public let replicas = Field<Int>(
            "spec.replicas", "The number of hosts: 1, 3 or 5.", ifAbsent: 1, .range(1...5), .required)
        public let version = Field<String>("spec.version", "The Kubernetes version, with a leading v.", .required)
        public let revision = Field<String>("spec.revision", "The ClusterRevision that new machines start with.")
        public let pool = Field<String>("spec.pool", "The pool of the EdgeCluster that provides the hosts.", .dnsLabel)

        public let replicaStatus = Field<ReplicaStatus>("status", "The observed state of the control plane.")
        private let initialization = FieldSchema.initialization
        public let isInitialized = Field<Bool>(
            "status.initialization.controlPlaneInitialized", "Whether the API server has responded to a request.")
        public let runningVersion = Field<String?>("status.version", "The lowest Kubernetes version that a host runs.")
        public let datastore = Field<Datastore?>(
            "status.datastore", "The members of the datastore, as last observed.", .extensible)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let finalizer = "edge.controlplane.cluster.x-k8s.io"

    public static let definition = ResourceDefinition(
        group: APIGroup.controlPlane, version: "v1beta1", kind: "EdgeControlPlane", plural: "edgecontrolplanes",
        shortNames: ["ecp"], categories: ["cluster-api"],
        schema: schema("The hosts of a control plane, managed by Corbel's control-plane provider for Cluster API."),
        scale: ReplicaStatus.scale(desired: fields.replicas, status: fields.replicaStatus),
        columns: [.clusterLabel] + ReplicaStatus.columns(desired: fields.replicas, status: fields.replicaStatus))

    /// The members of the datastore, by the names of their hosts.
    public struct Datastore: NestedObject {
        public final class Fields: Sendable {
            public let members = Field<[String]>("members", "The hosts that have a member.")
            public let unhealthy = Field<[String]>("unhealthy", "The hosts whose member is unhealthy.")
            public let leader = Field<String>("leader", "The host of the leader; empty if there is none.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}

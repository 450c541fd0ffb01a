/// Corbel's control-plane provider (Cluster API's control-plane contract): one, three or five hosts with stacked
/// etcd, updated in place.
public struct EdgeControlPlane: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let finalizer = "edge.controlplane.cluster.x-k8s.io"

    public static let definition = ResourceDefinition(
        group: APIGroup.controlPlane, version: "v1beta1", kind: "EdgeControlPlane", plural: "edgecontrolplanes",
        shortNames: ["ecp"], categories: ["cluster-api"],
        schema: .object(
            "The hosts of a control plane, managed by Corbel's control-plane provider for Cluster API.",
            required: ["spec"],
            [
                "spec": .object(
                    "The desired state of the control plane.", required: ["replicas", "version"],
                    [
                        "replicas": .integer("The number of hosts: 1, 3 or 5.", 1...5),
                        "version": .string("The Kubernetes version, with a leading v."),
                        "revision": .string("The ClusterRevision that new machines start with."),
                        "pool": .name("The pool of the EdgeCluster that provides the hosts."),
                        "machineTemplate": .anyObject("The metadata and infrastructure of new machines."),
                        "rollout": .anyObject("When machines are replaced although nothing has changed."),
                        "remediation": .anyObject("How failed machines are replaced."),
                    ]),
                "status": .replicaStatus(
                    "The observed state of the control plane.",
                    with: [
                        "initialization": .object(
                            "The milestones of provisioning that have been reached.",
                            ["controlPlaneInitialized": .boolean("Whether the API server has answered a request.")]),
                        "version": .string("The lowest Kubernetes version that a host runs."),
                        "etcd": .anyObject("The members, leader and quorum of etcd, as last observed."),
                        "lastRemediation": .anyObject("The last replacement of a failed machine."),
                    ]),
            ]), scale: .machines,
        columns: MachineDeployment.replicaColumns(clusterName: ["metadata", "labels", WellKnown.clusterName]))

    public var replicas: Int {
        get { json["spec", "replicas"]?.intValue ?? 1 }
        set { json["spec", "replicas"] = JSONValue(newValue) }
    }

    public var version: String {
        get { json["spec", "version"]?.stringValue ?? "" }
        set { json["spec", "version"] = .string(newValue) }
    }

    public var revision: String {
        get { json["spec", "revision"]?.stringValue ?? "" }
        set { json["spec", "revision"] = .string(newValue) }
    }

    public var pool: String {
        get { json["spec", "pool"]?.stringValue ?? "" }
        set { json["spec", "pool"] = .string(newValue) }
    }

    public var isInitialized: Bool {
        get { json["status", "initialization", "controlPlaneInitialized"]?.boolValue ?? false }
        set { json["status", "initialization", "controlPlaneInitialized"] = .bool(newValue) }
    }
}

/// Corbel's infrastructure provider (Cluster API's InfraMachine contract): a claimed host, and the instructions for
/// its agent.
///
/// Reconcilers write `spec` and the agent writes `status`; they communicate only through this resource. An agent acts
/// only on the HostMachine with the name of its own host in `spec.hostName`.
public struct HostMachine: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let finalizer = "hostmachine.infrastructure.cluster.x-k8s.io"

    public static let definition = ResourceDefinition(
        group: APIGroup.infrastructure, version: "v1beta1", kind: "HostMachine", plural: "hostmachines",
        shortNames: ["hm"], categories: ["cluster-api"],
        schema: .object(
            "The tasks of a host and the state that its agent reports, managed by Corbel's infrastructure provider "
                + "for Cluster API.",
            required: ["spec"], ["spec": specSchema, "status": statusSchema]),
        columns: [
            .init("Host", .field(["spec", "hostName"]), "The name of the EdgeHost."),
            .init("Role", .field(["spec", "role"]), "The role of the host."),
            .init("Ready", .condition("Ready"), "Whether the host is ready."),
            .init("Slot", .field(["status", "slots", "booted"]), "The booted slot."),
            .init("OS", .field(["status", "running", "osVersion"]), "The running version of the operating system."),
            .init(
                "Kubernetes", .field(["status", "running", "kubernetesVersion"]), "The running Kubernetes version."),
            .init("Task", .field(["status", "task", "phase"]), "The progress of the current task."),
            .age,
        ],
        selectableFields: [["spec", "hostName"]])

    public var clusterName: String {
        get { json["spec", "clusterName"]?.stringValue ?? "" }
        set { json["spec", "clusterName"] = .string(newValue) }
    }

    public var hostName: String {
        get { json["spec", "hostName"]?.stringValue ?? "" }
        set { json["spec", "hostName"] = .string(newValue) }
    }

    public var role: HostPool.Role {
        get { json["spec", "role"]?.stringValue.flatMap(HostPool.Role.init) ?? .worker }
        set { json["spec", "role"] = .string(newValue.rawValue) }
    }

    public var providerID: String? {
        get { json["spec", "providerID"]?.stringValue }
        set { json["spec", "providerID"] = newValue.map { .string($0) } }
    }

    /// The state that the host runs once it has no more tasks.
    public var desired: HostState? {
        get { json["spec", "desired"].flatMap(HostState.init(json:)) }
        set { json["spec", "desired"] = newValue?.json }
    }

    /// The current task of the host.
    public var task: HostTask? {
        get { json["spec", "task"].flatMap(HostTask.init(json:)) }
        set { json["spec", "task"] = newValue?.json }
    }

    /// The state that the host runs, as last reported by its agent.
    public var running: HostState? {
        get { json["status", "running"].flatMap(HostState.init(json:)) }
        set { json["status", "running"] = newValue?.json }
    }

    public var taskStatus: HostTaskStatus? {
        get { json["status", "task"].flatMap(HostTaskStatus.init(json:)) }
        set { json["status", "task"] = newValue?.json }
    }

    /// Versions (by the image's digest) that failed on this host. They are not retried unless an operator asks for it.
    public var failedImages: [String] {
        get { json["status", "failedImages"]?.stringList ?? [] }
        set { json["status", "failedImages"] = JSONValue(newValue) }
    }

    public var isProvisioned: Bool {
        get { json["status", "initialization", "provisioned"]?.boolValue ?? false }
        set { json["status", "initialization", "provisioned"] = .bool(newValue) }
    }

    /// The host's address within its site.
    public var address: String? {
        json["status", "addresses"]?.arrayValue?.first { $0["type"]?.stringValue == "InternalIP" }?["address"]?
            .stringValue
    }

    /// The address of the API server on a control-plane host, and the certificate authority that verifies it.
    public var apiServer: APIServerAddress? {
        get { json["status", "apiServer"].flatMap(APIServerAddress.init(json:)) }
        set { json["status", "apiServer"] = newValue?.json }
    }

    /// The Kubernetes certificate on the host that expires first, as last reported by its agent.
    public var certificates: HostCertificates? {
        get { json["status", "certificates"].flatMap(HostCertificates.init(json:)) }
        set { json["status", "certificates"] = newValue?.json }
    }

    static let specSchema = Schema.object(
        "The desired state of the host and its current task.", required: ["clusterName", "hostName", "role"],
        [
            "clusterName": .name("The name of the Cluster.").immutable,
            "hostName": .name("The name of the EdgeHost.").immutable,
            "role": .string("The role of the host.", oneOf: ["control-plane", "worker"]).immutable,
            "providerID": .string("`corbel://` followed by the host's name."),
            "desired": .hostState("What the host runs when it has no task left."),
            "task": .object(
                "The current task of the host.", required: ["id", "type"],
                [
                    "id": .string("The ID of the task, unique among all tasks of the host."),
                    "type": .string("The type of the task.", oneOf: HostTask.TaskType.allCases.map(\.rawValue)),
                    "target": .hostState("What the host runs after the task."),
                    "gate": .string("How far the host may proceed with the task.", oneOf: ["Prepare", "Proceed"]),
                    "epoch": .integer("The epoch of the plane that assigned the task."),
                    "leaseTransitions": .integer("The lease transitions of the leader that assigned the task."),
                    "validateTimeoutSeconds": .integer(
                        "The uptime within which the host must become healthy.", HostTask.validateTimeoutSeconds),
                    "validateLimitSeconds": .integer(
                        "The hard limit up to which causes outside the host may extend that time.",
                        HostTask.validateLimitSeconds),
                    "parameters": .strings("The parameters that the type requires, such as the member to remove."),
                ]),
        ])

    static let statusSchema = Schema.object(
        "The state that the agent reports.",
        [
            "initialization": .object(
                "The milestones of provisioning that have been reached.",
                ["provisioned": .boolean("Whether the host is ready to be bootstrapped.")]),
            "ready": .boolean("Whether the host is ready."),
            "addresses": .array(
                "The addresses of the host.",
                of: .object(
                    "An address.", required: ["type", "address"],
                    ["type": .string("Its type, such as InternalIP."), "address": .string("The address.")])
            ).items(0...100),
            "running": .hostState("What the host runs."),
            "slots": .object(
                "The operating-system slots.",
                [
                    "booted": .string("The booted slot.", oneOf: ["A", "B"]),
                    "committed": .string("The slot that is known to be good.", oneOf: ["A", "B"]),
                    "a": .anyObject("Version, digest and state of slot A."),
                    "b": .anyObject("Version, digest and state of slot B."),
                ]),
            "task": .object(
                "The progress of the current task.",
                [
                    "id": .string("The ID of the task."),
                    "phase": .string("The phase of the task.", oneOf: HostTaskStatus.Phase.allCases.map(\.rawValue)),
                    "cause": .string(
                        "Whether the host or the cluster caused the failure.", oneOf: ["Host", "Cluster"]),
                    "reason": .string("The reason in CamelCase, for programs."),
                    "message": .string("A human-readable message with details."),
                    "since": .time("When the phase began."),
                    "progress": .integer("The progress of a long step in per cent.", 0...100),
                    "result": .anyObject("The result of the task."),
                ]),
            "failedImages": .array("Digests of images that failed on this host.", of: Schema(.string), .set)
                .items(0...10_000),
            "etcd": .anyObject(
                "The host's etcd member: its id and name, whether it is the leader and whether it is healthy, and "
                    + "all members that it knows."),
            "apiServer": .anyObject(
                "The API server on a control-plane host: endpoint and certificate authority.",
                ["endpoint": .serverEndpoint("The endpoint of the API server.")]),
            "certificates": .object(
                "The Kubernetes certificate on the host that expires first.",
                [
                    "expires": .time("When the certificate expires."),
                    "name": .string("The name of the certificate, such as apiserver."),
                    "message": .string(
                        "Why the host could not renew the certificate by itself; empty if it did not have to."),
                ]),
            "resources": .object(
                "The usage of the host over the last five minutes, in steps of ten per cent.",
                [
                    "cpu": .integer("The usage of all processors.", 0...100),
                    "memory": .integer("The memory in use, without caches.", 0...100),
                    "disk": .integer("The usage of the disk for persistent data.", 0...100),
                ]),
            "epoch": .integer("The highest epoch that the agent has seen."),
            "leaseTransitions": .integer(
                "The highest number of lease transitions that the agent has seen in that epoch."),
            "bootID": .string("An ID that changes with every boot."),
            "conditions": .conditions,
            "observedGeneration": .integer("The latest generation that the agent has observed."),
        ])
}

/// The template of a ``HostMachine``, which the contract requires.
public struct HostMachineTemplate: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.infrastructure, version: "v1beta1", kind: "HostMachineTemplate", plural: "hostmachinetemplates",
        categories: ["cluster-api"],
        schema: .template(
            of: .object(
                "Where the hosts come from.", ["pool": .name("The pool of the EdgeCluster that provides the hosts.")])),
        hasStatus: false, columns: [.age])
}

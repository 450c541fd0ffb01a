public import CorbelAPI

/// The temporary objects of a backup or a restore.
///
/// A *mover* runs restic in Corbel's namespace, so no application can read the bucket's credentials. It reaches a
/// volume where the kubelet has mounted it for another pod: the application's, or else a *holder*, which only sleeps.
public struct TaskObjects: Sendable {
    /// The name of each pod's only container.
    public static let container = "restic"
    /// The Secret with the movers' environment, which exists only during a task.
    public static let secret = Secret.key(namespace: VolumeBackup.namespace, name: "restic")

    /// For pods that have to run on one host. A task gives up those of a host that is down.
    private static let tolerations: JSONValue = [["operator": "Exists"]]

    private let image: String

    public init(image: String) { self.image = image }

    /// Movers need paths of their hosts.
    public static var namespace: Unstructured {
        var namespace = Namespace(name: VolumeBackup.namespace)
        namespace.labels = ["pod-security.kubernetes.io/enforce": "privileged"]
        return Unstructured(namespace)
    }

    /// Returns the movers' environment.
    ///
    /// - Parameters:
    ///   - credentials: The bucket's Secret.
    ///   - key: The Secret with the repository's password.
    ///   - proxy: The URL of the proxy for the bucket, with its credentials.
    public static func environment(repository: String, credentials: Secret, key: Secret, proxy: String?) -> Secret {
        func entry(_ name: String, of secret: Secret) -> String? {
            secret.encodedData[name].flatMap(Base64.decode).map { String(repairing: $0) }
        }
        var values = ["RESTIC_REPOSITORY": repository]
        for name in ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"] {
            values[name] = entry(name, of: credentials)?.filter { !$0.isWhitespace }
        }
        values["AWS_DEFAULT_REGION"] = entry("AWS_REGION", of: credentials)?.filter { !$0.isWhitespace } ?? "us-east-1"
        values["RESTIC_PASSWORD"] = entry(VolumeBackupPolicy.passwordEntry, of: key)
        values["CA_BUNDLE"] = entry("ca.crt", of: credentials)
        for name in ["HTTP_PROXY", "HTTPS_PROXY"] { values[name] = proxy }
        var environment = Secret(namespace: secret.namespace, name: secret.name)
        environment.encodedData = values.mapValues { Base64.encode(Array($0.utf8)) }
        return environment
    }

    /// Returns a pod that runs a script of ``Restic``. It requests no resources, so applications come first.
    ///
    /// - Parameter writes: Whether the script changes the volume.
    public func mover(_ script: String, on node: String, with mount: VolumeMount? = nil, writes: Bool = false) -> Pod {
        let trust = #"[ -z "$CA_BUNDLE" ] || { echo "$CA_BUNDLE" > ca.pem; export RESTIC_CACERT=/scratch/ca.pem; }"#
        // Kubernetes would expand `$(NAME)`, which the scripts do not use.
        let text = ["cd /scratch", trust, "cd /data", script].joined(separator: "\n")
        let variables = ["RESTIC_CACHE_DIR": "/cache", "RESTIC_PROGRESS_FPS": "0.2", "TMPDIR": "/scratch"]
        var container: JSONValue = [
            "name": .string(Self.container), "image": .string(image), "command": ["sh", "-ec", .string(text)],
            "workingDir": "/data", "envFrom": [["secretRef": ["name": .string(Self.secret.name)]]],
            "securityContext": ["runAsUser": 0, "seLinuxOptions": ["type": "spc_t"]],
            // The shell passes on no signal, and restic has to remove its lock.
            "lifecycle": ["preStop": ["exec": ["command": ["sh", "-c", "kill -TERM -1; sleep 5"]]]],
        ]
        container["env"] = .array(
            variables.sorted(by: <).map { ["name": .string($0.key), "value": .string($0.value)] })
        var mounts: [JSONValue] = [
            ["name": "cache", "mountPath": "/cache"], ["name": "scratch", "mountPath": "/scratch"],
        ]
        var volumes: [JSONValue] = [
            ["name": "cache", "hostPath": ["path": "/var/cache/restic", "type": "DirectoryOrCreate"]],
            ["name": "scratch", "emptyDir": [:]],
        ]
        if let mount {
            let type: JSONValue = mount.isBlock ? "BlockDevice" : "Directory"
            volumes.append(["name": "volume", "hostPath": ["path": .string(mount.path), "type": type]])
            mounts.append(["name": "volume", "mountPath": .string(Restic.volumePath), "readOnly": .bool(!writes)])
            if mount.isBlock { container["securityContext", "privileged"] = true }
        }
        container["volumeMounts"] = .array(mounts)
        var pod = Self.pod("mover", in: VolumeBackup.namespace, container: container, volumes: volumes)
        pod.nodeName = node
        // The bucket is reached as the host reaches it, whatever the state of the pod network and its policies.
        pod.spec["hostNetwork"] = true
        pod.spec["tolerations"] = Self.tolerations
        pod.spec["terminationGracePeriodSeconds"] = 10
        return pod
    }

    /// Returns a pod that keeps a claim mounted. It meets the Pod Security level `restricted`.
    ///
    /// - Parameters:
    ///   - host: The host on which it has to run. Without it, the pod tolerates no taint, so that a new local
    ///     volume is where any application can run.
    ///   - avoided: The hosts that a new local volume had better not be on.
    public func holder(of claim: Unstructured, on host: String? = nil, avoiding avoided: [String] = []) -> Pod {
        let size: JSONValue = ["cpu": "10m", "memory": "32Mi"]
        var container: JSONValue = [
            "name": .string(Self.container), "image": .string(image), "command": ["sleep", "2147483647"],
            "resources": ["requests": size, "limits": ["cpu": "100m", "memory": "32Mi"]],
        ]
        container["securityContext"] = [
            "runAsNonRoot": true, "runAsUser": 65534, "allowPrivilegeEscalation": false,
            "capabilities": ["drop": ["ALL"]], "seccompProfile": ["type": "RuntimeDefault"],
        ]
        let isBlock = claim.spec["volumeMode"] == "Block"
        container[isBlock ? "volumeDevices" : "volumeMounts"] = [
            ["name": "volume", isBlock ? "devicePath" : "mountPath": "/volume"]
        ]
        let volume: JSONValue = ["name": "volume", "persistentVolumeClaim": ["claimName": .string(claim.name)]]
        var pod = Self.pod("holder", in: claim.namespace, container: container, volumes: [volume])
        pod.spec["terminationGracePeriodSeconds"] = 1
        if let host {
            pod.spec["nodeSelector"] = ["kubernetes.io/hostname": .string(host)]
            pod.spec["tolerations"] = Self.tolerations
        } else if !avoided.isEmpty {
            let term: JSONValue = ["key": "kubernetes.io/hostname", "operator": "NotIn", "values": JSONValue(avoided)]
            pod.spec["affinity", "nodeAffinity", "preferredDuringSchedulingIgnoredDuringExecution"] = [
                ["weight": 100, "preference": ["matchExpressions": [term]]]
            ]
        }
        return pod
    }

    /// Returns a VolumeSnapshot of a claim.
    public static func snapshot(of claim: Unstructured, className: String) -> Unstructured {
        let spec: JSONValue = [
            "volumeSnapshotClassName": .string(className), "source": ["persistentVolumeClaimName": .string(claim.name)],
        ]
        return temporary("snapshot", VolumeKind.snapshot, in: claim.namespace, spec: spec)
    }

    /// Returns a claim like another one: with the data of a snapshot, or else empty and in Corbel's namespace.
    public static func claim(like claim: Unstructured, from snapshot: Unstructured? = nil) -> Unstructured {
        var spec = claim.claimTemplate["spec"] ?? [:]
        if let snapshot {
            spec["dataSource"] = [
                "apiGroup": .string(VolumeKind.snapshot.group), "kind": .string(snapshot.kind),
                "name": .string(snapshot.name),
            ]
        }
        return temporary("claim", VolumeKind.claim, in: snapshot?.namespace ?? VolumeBackup.namespace, spec: spec)
    }

    private static func pod(_ role: String, in namespace: String, container: JSONValue, volumes: [JSONValue]) -> Pod {
        let spec: JSONValue = [
            "containers": [container], "volumes": .array(volumes), "restartPolicy": "Never",
            "automountServiceAccountToken": false, "enableServiceLinks": false,
        ]
        var pod = Pod(temporary(role, Pod.groupKind, in: namespace, spec: spec))
        pod.labels["sidecar.istio.io/inject"] = "false"
        return pod
    }

    private static func temporary(
        _ role: String, _ kind: GroupKind, in namespace: String, spec: JSONValue
    )
        -> Unstructured
    {
        var object = Unstructured(kind, namespace: namespace, name: "", spec: spec)
        object.json["metadata"] = ["namespace": .string(namespace), "generateName": .string("corbel-backup-\(role)-")]
        object.labels = [VolumeBackup.taskLabel: role]
        return object
    }
}

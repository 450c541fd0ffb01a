import ClusterControllers
public import CorbelAPI

/// The admission policy that keeps pods from starting on a volume whose data is not back. It works for every
/// controller, and changes none of the objects that a layer or an operator owns.
public enum RestoreGate {
    /// The name of the ValidatingAdmissionPolicy and of its binding.
    public static let name = "corbel.volume-restores"
    /// On the policy that a restored cluster starts with: the ID of the cluster's restore.
    public static let restoreAnnotation = "corbel.dev/cluster-restore"

    /// Returns the claims that no pod may use, as `NAMESPACE/NAME`.
    public static func claims(of restores: [VolumeRestore]) -> [String] {
        let closed = restores.filter { $0.phase == .restoring || $0.isOfCluster && !$0.isFinal }
        return Set(closed.flatMap(\.claims)).sorted()
    }

    /// Returns the policy for some claims, and its binding.
    public static func policy(for claims: [String]) -> [Unstructured] {
        let list = JSONValue(claims).encodedText
        return policy(
            #"has(v.persistentVolumeClaim) && request.namespace + "/" + v.persistentVolumeClaim.claimName in "# + list)
    }

    /// Returns the policy for all claims, and its binding. It lasts until the site knows which claims have backups.
    public static func policy(ofClusterRestore id: String) -> [Unstructured] {
        var objects = policy("has(v.persistentVolumeClaim)")
        objects[0].annotations = [restoreAnnotation: id]
        return objects
    }

    /// Returns a restore for each volume of a restored cluster that may have a backup.
    public static func restores(ofClusterRestore id: String, _ backups: [VolumeBackup]) -> [VolumeRestore] {
        backups.map { backup in
            var restore = VolumeRestore(namespace: VolumeBackup.namespace, name: "\(backup.name)-\(id.prefix(8))")
            var volume = VolumeRestore.Volume()
            volume.claimName = backup.claimName
            volume.overwrite = true
            restore.claimNamespace = backup.claimNamespace
            restore.volumes = [volume]
            restore.isOfCluster = true
            return restore
        }
    }

    private static func policy(_ isClosed: String) -> [Unstructured] {
        let rule: JSONValue = [
            "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"],
        ]
        let others: JSONValue = [
            "matchExpressions": [["key": .string(VolumeBackup.taskLabel), "operator": "DoesNotExist"]]
        ]
        let validation: JSONValue = [
            "expression": .string("!has(object.spec.volumes) || !object.spec.volumes.exists(v, \(isClosed))"),
            "reason": "Forbidden",
            "message": .string(
                "a volume of the pod is being restored; see `kubectl get volumerestores -n \(VolumeBackup.namespace)`"),
        ]
        return Unstructured.admissionPolicy(
            name,
            spec: [
                "matchConstraints": ["resourceRules": [rule], "objectSelector": others], "validations": [validation],
            ])
    }
}

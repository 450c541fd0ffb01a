import APIMachinery
import CorbelAPI
import Revisions

/// The fields of built-in kinds that cannot change once an object exists. OpenAPI does not describe them.
///
/// Source: the update validation of Kubernetes' `pkg/apis`. Jobs are missing because a layer recreates them.
enum ImmutableFields {
    /// By kind and dotted path, the value of a field that is absent. A null stands for a value that the server chooses:
    /// such a field is compared only if both objects have it.
    private static let table: [String: JSONValue] = [
        "Deployment.apps": ["spec.selector": [:]],
        "DaemonSet.apps": ["spec.selector": [:]],
        "ReplicaSet.apps": ["spec.selector": [:]],
        "StatefulSet.apps": [
            "spec.selector": [:], "spec.serviceName": "", "spec.podManagementPolicy": "OrderedReady",
            "spec.volumeClaimTemplates": [],
        ],
        "Service": ["spec.clusterIP": .null],
        "Secret": ["type": "Opaque"],
        "PersistentVolumeClaim": [
            "spec.accessModes": [], "spec.selector": [:], "spec.storageClassName": .null,
            "spec.volumeMode": "Filesystem", "spec.volumeName": .null,
        ],
        "RoleBinding.rbac.authorization.k8s.io": ["roleRef.kind": "", "roleRef.name": ""],
        "ClusterRoleBinding.rbac.authorization.k8s.io": ["roleRef.name": ""],
        "StorageClass.storage.k8s.io": [
            "provisioner": "", "parameters": [:], "reclaimPolicy": "Delete", "volumeBindingMode": "Immediate",
        ],
        "CSIDriver.storage.k8s.io": ["spec.attachRequired": true, "spec.volumeLifecycleModes": ["Persistent"]],
        "IngressClass.networking.k8s.io": ["spec.controller": ""],
        "PriorityClass.scheduling.k8s.io": ["value": 0, "preemptionPolicy": "PreemptLowerPriority"],
        "RuntimeClass.node.k8s.io": ["handler": ""],
        "CustomResourceDefinition.apiextensions.k8s.io": ["spec.scope": "", "spec.names.kind": ""],
    ]

    /// The fields of a ConfigMap or a Secret with `immutable: true`.
    private static let frozen: JSONValue = ["immutable": false, "data": [:], "binaryData": [:]]

    /// Returns an error for each field that differs. The errors have no values, which may be secret.
    static func problems(changing old: Unstructured, to new: Unstructured) -> [FieldError] {
        var fields = Array(table[new.groupKind.description]?.objectValue ?? [:])
        if new.groupKind.group.isEmpty, old.json["immutable"] == true { fields += frozen.objectValue ?? [:] }
        return fields.compactMap { field, absent -> FieldError? in
            let path = field.split(separator: ".").map(String.init)
            let before = value(at: path, of: old) ?? absent
            let after = value(at: path, of: new) ?? absent
            if before == after || before.isNull || after.isNull { return nil }
            return .forbidden(field, "cannot change once the object exists; \(remedy(for: old))")
        }
    }

    private static func remedy(for object: Unstructured) -> String {
        if object.hasKind(CustomResourceDefinition.groupKind) { return "keep it" }
        guard object.holdsVolumes || !object.claimTemplates.isEmpty else {
            return "keep it, or give the object another name, which deletes the old one with its contents"
        }
        return
            "keep it. A volume can expand, to a quantity such as 20Gi, but under another name "
            + "the object starts with empty volumes, without its data"
    }

    /// Returns a value without the parts that make no difference to the server; `nil` if nothing is left.
    private static func value(at path: [String], of object: Unstructured) -> JSONValue? {
        guard let value = object.json[path: path], value != "" else { return nil }
        guard path.last == "volumeClaimTemplates", let claims = value.arrayValue else { return value.withoutEmptyParts }
        let stated = claims.map { claim -> JSONValue in
            var spec = claim["spec"] ?? [:]
            // A layer replaces the StatefulSet for another size.
            if ResourceAmounts(json: spec["resources", "requests"]).thousandths["storage"] ?? 0 > 0 {
                spec["resources", "requests", "storage"] = "any"
            }
            if spec["volumeMode"] == "Filesystem" { spec["volumeMode"] = nil }
            return ["metadata": claim["metadata"] ?? [:], "spec": spec]
        }
        return JSONValue.array(stated).withoutEmptyParts
    }
}

extension JSONValue {
    fileprivate var withoutEmptyParts: JSONValue? {
        let result: JSONValue =
            switch self {
            case .object(let fields): .object(fields.compactMapValues { $1.withoutEmptyParts })
            case .array(let elements): .array(elements.compactMap(\.withoutEmptyParts))
            default: self
            }
        return result == [:] || result == [] ? .none : .some(result)
    }
}

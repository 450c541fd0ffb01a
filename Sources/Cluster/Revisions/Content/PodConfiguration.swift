public import CorbelAPI

/// The data that pods read from the ConfigMaps and Secrets of a cluster's layers.
///
/// Kubernetes does not restart pods when this data changes. So a site puts a hash of it into the annotations of the pod
/// template, and a change triggers the workload's own rollout. The initial hash is recorded only in the layer's
/// inventory, because adding the annotation would replace all pods.
public enum PodConfiguration {
    public static let annotation = "corbel.dev/configuration"

    /// The fields of a pod that name an object to read.
    private static let references: [String: GroupKind] = [
        "configMap": ConfigMap.groupKind, "configMapRef": ConfigMap.groupKind, "configMapKeyRef": ConfigMap.groupKind,
        "secret": Secret.groupKind, "secretRef": Secret.groupKind, "secretKeyRef": Secret.groupKind,
    ]

    /// Returns a hash of the data of a ConfigMap or a Secret; `nil` for other objects.
    public static func dataHash(of object: Unstructured) -> String? {
        guard object.hasKind(ConfigMap.groupKind) || object.hasKind(Secret.groupKind) else { return nil }
        return hash(.array(["data", "stringData", "binaryData"].map { object.json[$0] ?? [:] }))
    }

    /// Returns the ConfigMaps and Secrets that the pods of a Deployment, DaemonSet or StatefulSet read, sorted.
    public static func sources(of workload: Unstructured) -> [ObjectKey] {
        guard workload.rollsOutPods else { return [] }
        var read: Set<ObjectKey> = []
        collect(from: workload.spec["template", "spec"] ?? [:], in: workload.namespace, into: &read)
        return read.sorted()
    }

    /// Returns a hash of everything that pods read from the layers; `nil` if they read nothing from them.
    ///
    /// - Parameter data: Returns the ``dataHash(of:)`` of a source, if a layer has it.
    public static func hash(of sources: [ObjectKey], data: (ObjectKey) -> String?) -> String? {
        let known = sources.compactMap { key in data(key).map { "\(key) \($0)" } }
        return known.isEmpty ? nil : hash(JSONValue(known))
    }

    private static func hash(_ value: JSONValue) -> String { String(StableHash.of(value.encoded), radix: 36) }

    private static func collect(from tree: JSONValue, in namespace: String, into read: inout Set<ObjectKey>) {
        for element in tree.arrayValue ?? [] { collect(from: element, in: namespace, into: &read) }
        for field in tree.objectValue ?? [:] {
            let name = field.value["name"] ?? field.value["secretName"]
            if let kind = references[field.key], let name = name?.stringValue {
                read.insert(ObjectKey(kind, namespace: namespace, name: name))
            }
            collect(from: field.value, in: namespace, into: &read)
        }
    }
}

extension Unstructured {
    /// Whether this is a Deployment, a DaemonSet or a StatefulSet.
    public var rollsOutPods: Bool {
        groupKind.group == APIGroup.apps && ["Deployment", "DaemonSet", "StatefulSet"].contains(kind)
    }

    /// Whether the workload's pods get a new template only when a user deletes them.
    public var usesOnDelete: Bool { spec["updateStrategy", "type"]?.stringValue == "OnDelete" }
}

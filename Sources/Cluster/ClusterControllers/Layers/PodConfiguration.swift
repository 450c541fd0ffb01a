import CorbelAPI

/// The data that a layer's pods read from its ConfigMaps and Secrets.
///
/// Kubernetes does not restart pods when this data changes. So a hash of it goes into the pod template's annotations,
/// and a change triggers the workload's own rollout. The initial hash is recorded only in the layer's inventory,
/// because adding the annotation would replace all pods.
struct PodConfiguration {
    static let annotation = "corbel.dev/configuration"

    private static let workloads: Set<GroupKind> = [
        Deployment.groupKind, DaemonSet.groupKind, LayerPlan.statefulSet,
    ]

    /// The fields of a pod that name an object to read.
    private static let references: [String: GroupKind] = [
        "configMap": ConfigMap.groupKind, "configMapRef": ConfigMap.groupKind, "configMapKeyRef": ConfigMap.groupKind,
        "secret": Secret.groupKind, "secretRef": Secret.groupKind, "secretKeyRef": Secret.groupKind,
    ]

    /// The data of the layer's ConfigMaps and Secrets.
    private let contents: [ObjectKey: JSONValue]

    init(of manifests: [Unstructured]) {
        let objects = manifests.filter { [ConfigMap.groupKind, Secret.groupKind].contains($0.groupKind) }
        contents = Dictionary(
            objects.map { ($0.key, [$0.json["data"] ?? [:], $0.json["binaryData"] ?? [:]]) }, uniquingKeysWith: { $1 })
    }

    /// Returns a hash of everything that a workload's pods read from the layer, or `nil` if the object has no pods,
    /// or they read nothing from it.
    func hash(for workload: Unstructured) -> String? {
        guard !contents.isEmpty, Self.workloads.contains(workload.groupKind) else { return nil }
        var read: Set<ObjectKey> = []
        collect(from: workload.spec["template", "spec"] ?? [:], in: workload.namespace, into: &read)
        let known = read.sorted().compactMap { key in contents[key].map { [.string(key.description), $0] as JSONValue }
        }
        return known.isEmpty ? nil : String(StableHash.of(JSONValue.array(known).encoded), radix: 36)
    }

    private func collect(from tree: JSONValue, in namespace: String, into read: inout Set<ObjectKey>) {
        for element in tree.arrayValue ?? [] { collect(from: element, in: namespace, into: &read) }
        for field in tree.objectValue ?? [:] {
            let name = field.value["name"] ?? field.value["secretName"]
            if let kind = Self.references[field.key], let name = name?.stringValue {
                read.insert(ObjectKey(kind, namespace: namespace, name: name))
            }
            collect(from: field.value, in: namespace, into: &read)
        }
    }
}

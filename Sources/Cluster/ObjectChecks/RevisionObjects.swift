import CorbelAPI
import Revisions

/// The objects of a revision as an API server sees them, in the order of their layers.
struct RevisionObjects {
    struct Entry {
        let object: Unstructured
        let layer: String
        /// The position of the layer.
        let position: Int
    }

    private(set) var entries: [Entry] = []
    private(set) var byKey: [ObjectKey: Entry] = [:]
    /// The CustomResourceDefinitions, by the kind that they define.
    private(set) var definitions: [GroupKind: Entry] = [:]
    private(set) var namespaces: Set<String> = []
    private(set) var kinds: Set<GroupKind> = []
    /// The API groups that other servers serve, through APIServices.
    private(set) var aggregatedGroups: Set<String> = []

    private static let serverFields = [
        "creationTimestamp", "deletionGracePeriodSeconds", "deletionTimestamp", "generation", "managedFields",
        "ownerReferences", "resourceVersion", "selfLink", "uid",
    ]

    /// - Precondition: The layers embed their objects.
    init(_ revision: ClusterRevision?) {
        precondition(revision?.layerContents.isEmpty ?? true, "the layers must embed their objects")
        let layers = revision?.layers ?? []
        var scopes: [GroupKind: Bool] = [:]
        for manifest in layers.flatMap(\.manifests) where manifest.hasKind(CustomResourceDefinition.groupKind) {
            scopes[CustomResourceDefinition(manifest).definedKind] = manifest.spec["scope"] == "Namespaced"
        }
        for (position, layer) in layers.enumerated() {
            for manifest in layer.manifests {
                let isNamespaced = scopes[manifest.groupKind] ?? KubernetesAPI.isNamespaced(manifest.groupKind)
                scopes[manifest.groupKind] = isNamespaced
                add(Entry(object: Self.applied(manifest, isNamespaced), layer: layer.name, position: position))
            }
        }
    }

    private mutating func add(_ entry: Entry) {
        let object = entry.object
        entries.append(entry)
        byKey[object.key] = byKey[object.key] ?? entry
        kinds.insert(object.groupKind)
        namespaces.insert(object.hasKind(Namespace.groupKind) ? object.name : object.namespace)
        if object.hasKind(CustomResourceDefinition.groupKind) {
            let kind = CustomResourceDefinition(object).definedKind
            definitions[kind] = definitions[kind] ?? entry
        } else if object.kind == "APIService", let group = object.spec["group"]?.stringValue {
            aggregatedGroups.insert(group)
        }
    }

    /// - Parameter isNamespaced: `nil` if the scope of the kind is not known.
    private static func applied(_ manifest: Unstructured, _ isNamespaced: Bool?) -> Unstructured {
        var object = Unstructured(json: manifest.json.withoutNullFields)
        object.json["status"] = nil
        for field in serverFields { object.json["metadata", field] = nil }
        if isNamespaced == false { object.namespace = "" }
        if isNamespaced == true, object.namespace.isEmpty { object.namespace = "default" }
        return object
    }
}

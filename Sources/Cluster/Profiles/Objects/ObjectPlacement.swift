import APIMachinery
import CorbelAPI
import Revisions

/// Puts rendered objects into their layers and namespaces, such that each object belongs to one layer.
struct ObjectPlacement {
    private let layers: [LayerSource]
    private let clusterScoped: Set<GroupKind>
    /// The place of each object in ``objects``. Hooks have none, since they exist only for a while.
    private var places: [ObjectKey: (layer: Int, index: Int)] = [:]
    /// The objects of each layer.
    private(set) var objects: [[Unstructured]]
    private(set) var problems = ProblemList()
    private(set) var warnings: [Finding] = []

    init(layers: [LayerSource], clusterScoped: Set<GroupKind>) {
        self.layers = layers
        self.clusterScoped = clusterScoped
        objects = layers.map { _ in [] }
    }

    /// - Parameter namespace: The namespace for objects that name none.
    mutating func add(_ source: ObjectSource, to layer: Int, namespace: String?) {
        for var object in source.objects where !problems.isFull {
            object.json = object.json.withoutNullFields
            // An exported Secret has a copy of its data there, which no placeholder hides.
            let copy = ["metadata", "annotations", "kubectl.kubernetes.io/last-applied-configuration"]
            if object.hasKind(Secret.groupKind), object.json[path: copy] != nil { object.json[path: copy] = nil }
            if object.name.isEmpty, let prefix = object.json["metadata", "generateName"]?.stringValue,
                !prefix.isEmpty, !prefix.hasPlaceholder
            {
                // Server-side apply needs a name.
                let hash = StableHash.of("\(layers[layer].layer.name) \(object.json.encodedText)".utf8)
                object.name = "\(prefix.prefix(46))\(String(hash, radix: 36).suffix(6))"
            }
            if clusterScoped.contains(object.groupKind) {
                object.json["metadata", "namespace"] = nil
            } else if object.namespace.isEmpty, !object.name.isEmpty, let namespace {
                object.namespace = namespace
            }
            add(object.withoutSchemaDescriptions, to: layer, from: source)
        }
    }

    /// Adds the Namespaces that a layer's settings name, after its other objects.
    mutating func addNamespaces(of settings: PackSettings, to layer: Int) {
        let source = ObjectSource(title: "pack", field: layers[layer].valuesField, objects: [])
        let metadata = settings.namespaceMetadata
        let own = objects[layer].map { $0.hasKind(Namespace.groupKind) ? $0.name : $0.namespace }
        let used = Set(settings.namespaces + own)
        for name in Set(settings.namespaces + metadata.keys).sorted() {
            guard used.contains(name) else {
                let message = "the metadata for namespace \(name) has no effect: the layer does not use it"
                warnings.append(layers[layer].warning(.unreadValue, message))
                continue
            }
            var namespace = Unstructured(json: ["apiVersion": "v1", "kind": "Namespace"])
            namespace.json["metadata"] = metadata[name]
            namespace.name = name
            if Namespace.standardNames.contains(name) {
                if metadata[name] == nil { continue }
                namespace.annotations["helm.sh/resource-policy"] = "keep"
            }
            add(namespace, to: layer, from: source)
        }
    }

    private mutating func add(_ object: Unstructured, to layer: Int, from source: ObjectSource) {
        var errors = Self.errors(of: object)
        defer {
            for (value, message) in errors {
                problems.append(
                    layers[layer].problem(
                        .invalidManifest, path: source.title, value: value, field: source.field, message))
            }
        }
        guard object.hookEvents.isEmpty else { return objects[layer].append(object) }
        guard let place = places[object.key] else {
            places[object.key] = (layer, objects[layer].count)
            return objects[layer].append(object)
        }
        let (first, owner) = (objects[place.layer][place.index], layers[place.layer].layer.name)
        if first == object { return }
        if object.hasKind(Namespace.groupKind) {
            let merged = first.json.mergingLayerValues(object.json)
            objects[place.layer][place.index] = Unstructured(json: merged)
        } else if object.hasKind(CustomResourceDefinition.groupKind), object.isKept {
            // Helm skips what a chart has in crds/ if it exists.
            let message = "\(object.key) differs from the one in layer \(owner), which is the one that is applied"
            warnings.append(layers[layer].warning(.duplicateDefinition, message))
        } else {
            let pack = layers[layer].layer.pack?.name
            let isSamePack = place.layer != layer && pack != nil && pack == layers[place.layer].layer.pack?.name
            var remedy = isSamePack ? ": give each use of the pack its own pack.releaseNameOverride" : ""
            if pack == nil, place.layer != layer, layers[layer].layer.name == MetricsServer.name {
                remedy = ": set `metricsServer: {enabled: false}` in the Kubernetes layer to use your own"
            }
            errors.append((.string(object.key.description), "layer \(owner) already has this object\(remedy)"))
        }
    }

    /// Returns what any API server would reject, each with the value found.
    private static func errors(of object: Unstructured) -> [(JSONValue?, String)] {
        guard object.json.objectValue != nil else {
            return [(.string(object.json.typeName), "a manifest must be an object")]
        }
        var errors: [(JSONValue?, String)] = []
        if GroupVersion(apiVersion: object.apiVersion) == nil {
            errors.append((object.json["apiVersion"], "apiVersion must be a version or group/version, such as apps/v1"))
        }
        if object.kind.isEmpty { errors.append((object.json["kind"], "kind must be set, such as Deployment")) }
        guard !object.name.isEmpty else {
            return errors + [(object.json["metadata", "name"], "metadata.name must be set")]
        }
        var outline = object
        if object.hasKind(CustomResourceDefinition.groupKind) { outline.json["spec"] = nil }
        for error in ManifestValidation.problems(of: outline) where error.value?.stringValue?.hasPlaceholder != true {
            let isUnquoted = error.value?.boolValue != nil || error.value?.doubleValue != nil
            let hint = isUnquoted ? "; quote it to make it a string" : ""
            errors.append((error.value, "\(object.key): \(error.field): \(error.detail)\(hint)"))
        }
        return errors
    }
}

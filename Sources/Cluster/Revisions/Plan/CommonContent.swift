import APIMachinery
import CorbelAPI
import Digests

/// Removes the values and objects that are the same in all revisions and do not affect a rehearsal, and of the other
/// objects their bulk and the places in which sites have values of their own.
enum CommonContent {
    /// The kinds whose pods are rehearsed.
    private static let workloads: Set<String> = ["Deployment", "StatefulSet", "DaemonSet"]

    static func removed(from revisions: [ClusterRevision]) -> [ClusterRevision] {
        let layers = revisions.map(\.layers)
        let hasPools = revisions.contains { !$0.pools.isEmpty }
        return revisions.map { revision in
            var reduced = revision
            reduced.layers = revision.layers.map { layer -> RevisionLayer in
                let versions = layers.compactMap { all in
                    all.first { $0.profile == layer.profile && $0.name == layer.name }
                }
                var reduced = versions.count == revisions.count ? reduce(layer, among: versions) : layer
                // A pool that gains or loses its own values is compared with these.
                if hasPools, layer.type <= .k8s { reduced.values = layer.values }
                if layer.type > .k8s, versions.count < revisions.count {
                    reduced.valuesText = ""
                    reduced.values = [:]
                }
                let objects = Dictionary(grouping: versions.flatMap(\.manifests), by: \.key)
                reduced.manifests = reduced.manifests.map { object in
                    let all = objects[object.key] ?? []
                    let isOutline = all.count == revisions.count && Set(all).count == 1
                    return withoutBulk(isOutline ? object : numbered(object, among: all))
                }
                reduced.releases = []
                reduced.secretKeys = []
                let text = layer.secretKeys.isEmpty ? "" : reduced.json.encodedText
                reduced.secretKeys = layer.secretKeys.filter { text.contains($0) }
                return reduced
            }
            if revisions.allSatisfy({ $0.settings == revision.settings }) { reduced.settings = ClusterSettings() }
            reduced.variables = revision.variables.filter { variable in
                variable.secret != nil && !revisions.allSatisfy { $0.variables.contains(variable) }
            }
            return reduced
        }
    }

    private static func reduce(_ layer: RevisionLayer, among all: [RevisionLayer]) -> RevisionLayer {
        var reduced = layer
        reduced.valuesText = ""
        reduced.values = remainder(of: layer.values, among: all.map(\.values))
        let objects = all.map { layer in Dictionary(layer.manifests.map { ($0.key, $0) }) { $1 } }
        reduced.manifests = layer.manifests.compactMap { object in
            let isCommon = objects.allSatisfy { $0[object.key] == object }
            if !isCommon || object.kind == PodDisruptionBudget.groupKind.kind { return object }
            return workloads.contains(object.kind) ? outline(of: object) : nil
        }
        return reduced
    }

    /// Returns an object in which the number of its version replaces its data, or its containers' arguments and
    /// environment. It still differs from its other versions where it did.
    private static func numbered(_ object: Unstructured, among versions: [Unstructured]) -> Unstructured {
        func number(of path: [String]) -> String? {
            versions.firstIndex { $0.json[path: path] == object.json[path: path] }.map { "\($0)" }
        }
        var reduced = object
        if object.hasKind(ConfigMap.groupKind) || object.hasKind(Secret.groupKind) {
            for field in ["data", "binaryData", "stringData"] {
                for key in object.json[field]?.objectValue?.keys ?? [] {
                    reduced.json[field, key] = .string(Base64.encode(Array((number(of: [field, key]) ?? "").utf8)))
                }
            }
        }
        guard var template = object.spec["template"], template["spec", "containers"] != nil,
            let version = number(of: ["spec", "template"])
        else { return reduced }
        template["metadata", "annotations"] = ["corbel.dev/version": .string(version)]
        for field in ["initContainers", "containers"] {
            guard let containers = template["spec", field]?.arrayValue else { continue }
            template["spec", field] = .array(
                containers.map { original in
                    var container = original
                    for key in ["command", "args"] { container[key] = nil }
                    container["env"] = original["env"]?.arrayValue.map { .array($0.filter { $0["value"] == nil }) }
                    return container
                })
        }
        reduced.json["spec", "template"] = template
        return reduced
    }

    /// Returns a large object with a digest in place of its data or its schemas, so that it still differs where it did.
    private static func withoutBulk(_ object: Unstructured) -> Unstructured {
        let bytes = object.json.encoded
        guard bytes.count > 4096, !workloads.contains(object.kind) else { return object }
        var reduced = object
        reduced.annotations["corbel.dev/digest"] = SHA256Digest.prefixed(of: bytes)
        for key in ["data", "binaryData"] { reduced.json[key] = nil }
        if object.hasKind(CustomResourceDefinition.groupKind), var versions = object.spec["versions"]?.arrayValue {
            for index in versions.indices { versions[index]["schema"] = nil }
            reduced.json["spec", "versions"] = .array(versions)
        }
        return reduced
    }

    /// Returns an unchanged workload with only those fields of its pod template that affect scheduling.
    private static func outline(of object: Unstructured) -> Unstructured {
        var outline = Unstructured(json: ["apiVersion": .string(object.apiVersion), "kind": .string(object.kind)])
        outline.name = object.name
        if !object.namespace.isEmpty { outline.namespace = object.namespace }
        let template = Pod(json: object.spec["template"] ?? [:])
        var spec = object.spec
        spec["template"] = ["metadata": ["labels": JSONValue(template.labels)], "spec": template.schedulingSpec]
        outline.json["spec"] = spec
        return outline
    }

    /// Returns the members that are not the same in all of the trees.
    private static func remainder(of tree: JSONValue, among all: [JSONValue]) -> JSONValue {
        guard let members = tree.objectValue, all.allSatisfy({ $0.objectValue != nil }) else { return tree }
        var differing: JSONValue = .object([:])
        for (name, value) in members {
            let everywhere = all.compactMap { $0[name] }
            guard everywhere.count == all.count else {
                differing[name] = value
                continue
            }
            if everywhere.allSatisfy({ $0 == value }) { continue }
            differing[name] = remainder(of: value, among: everywhere)
        }
        return differing
    }
}

import APIMachinery
import CorbelAPI
import Revisions
import YAML

/// Renders the manifests of layers to objects that can be applied.
struct ManifestRendering {
    private var owners: [ObjectKey: String] = [:]
    private(set) var problems = ProblemList()

    /// Returns the objects of a layer, in the order of its texts.
    mutating func objects(
        of source: LayerSource, at layer: Int, with evaluator: inout MacroEvaluator
    ) -> [Unstructured] {
        var objects: [Unstructured] = []
        for manifest in source.manifests {
            for document in manifest.documents where !document.value.isNull {
                let line = "\(manifest.name), line \(document.line)"
                let location = MacroEvaluator.Location(layer: layer, text: line, field: manifest.field)
                let object = Unstructured(json: evaluator.evaluate(document.value, at: location).value)
                check(object, of: source, line: line, field: manifest.field)
                objects.append(object.withoutSchemaDescriptions)
            }
        }
        return objects
    }

    private mutating func check(_ object: Unstructured, of source: LayerSource, line: String, field: String) {
        let report = { (value: JSONValue?, message: String) -> ProfileProblem in
            ProfileProblem(
                .invalidManifest, profile: source.profile.title, layer: source.layer.name, path: line, value: value,
                field: field, message)
        }
        guard object.json.objectValue != nil else {
            problems.append(report(.string(object.json.typeName), "a manifest must be an object"))
            return
        }
        if GroupVersion(apiVersion: object.apiVersion) == nil {
            problems.append(
                report(object.json["apiVersion"], "apiVersion must be a version or group/version, such as apps/v1"))
        }
        if object.kind.isEmpty {
            problems.append(report(object.json["kind"], "kind must be set, such as Deployment"))
        }
        guard !object.name.isEmpty else {
            problems.append(report(object.json["metadata", "name"], "metadata.name must be set"))
            return
        }
        for error in ManifestValidation.problems(of: object) {
            let isUnquoted = error.value?.boolValue != nil || error.value?.doubleValue != nil
            let hint = isUnquoted ? "; quote it to make it a string" : ""
            problems.append(report(error.value, "\(object.key): \(error.field): \(error.detail)\(hint)"))
        }
        if let owner = owners.updateValue(source.layer.name, forKey: object.key) {
            problems.append(report(.string(object.key.description), "layer \(owner) already has this object"))
        }
    }
}

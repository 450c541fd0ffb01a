public import CorbelAPI
import Helm
import YAML

extension PackDraft {
    /// Creates the pack of plain manifests, such as the output of Kustomize.
    public init(name: String, version: String, objects: [Unstructured]) {
        self.init(name: name, version: version)
        let installed = objects.filter { !$0.isHelmTest }.map(\.withDecodedMacros)
        warn("skipped the tests of a Helm chart", objects.filter(\.isHelmTest))
        warn(
            "everyone who can read packs can read these Secrets; use sensitive variables for their values",
            installed.filter(\.revealsSecrets))
        // Secrets are apart from the other objects, which may become a blob.
        let isSecret = { (object: Unstructured) in object.hasKind(Secret.groupKind) }
        let groups = [("secrets", installed.filter(isSecret)), ("objects", installed.filter { !isSecret($0) })]
        for (title, group) in groups where !group.isEmpty {
            add(manifest: group.map { "---\n" + $0.json.yamlText }.joined(), named: title)
        }
    }

    private mutating func warn(_ text: String, _ objects: [Unstructured]) {
        guard !objects.isEmpty else { return }
        warnings.append("\(text): \(objects.map { "\($0.kind) \($0.shownName)" }.joined(separator: ", "))")
    }
}

extension Unstructured {
    fileprivate var shownName: String { name.isEmpty ? json["metadata", "generateName"]?.stringValue ?? "" : name }

    /// Moves a Secret's values with macros from `data` to `stringData`, because base64 would hide them from expansion.
    fileprivate var withDecodedMacros: Unstructured {
        guard hasKind(Secret.groupKind), let data = json["data"]?.objectValue else { return self }
        var secret = self
        for (key, value) in data {
            guard let bytes = value.stringValue.flatMap(Base64.decode),
                let text = String(checking: bytes), text.containsMacro
            else { continue }
            secret.json["data", key] = nil
            secret.json["stringData", key] = .string(text)
        }
        return secret
    }

    /// Whether the object is a Secret with values that are not macros.
    fileprivate var revealsSecrets: Bool {
        guard hasKind(Secret.groupKind) else { return false }
        return ["data", "stringData"].contains { field in
            json[field]?.stringMap?.values.contains { !$0.containsMacro } == true
        }
    }
}

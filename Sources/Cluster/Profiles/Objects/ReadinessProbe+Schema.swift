import CorbelAPI

extension ReadinessProbe {
    /// Returns how the probe's kind or path differs from the CustomResourceDefinitions of its API group among
    /// `objects`; `nil` if it does not, or if there are none. With `notIn`, a mistyped path would let every host pass.
    func mismatch(withDefinitionsIn objects: [Unstructured]) -> String? {
        let group = GroupVersion.group(ofAPIVersion: self.apiVersion)
        let definitions = objects.filter {
            $0.hasKind(CustomResourceDefinition.groupKind) && $0.spec["group"]?.stringValue == group
        }
        if definitions.isEmpty { return nil }
        guard let definition = definitions.first(where: { $0.spec["names", "kind"]?.stringValue == self.kind }) else {
            return "no layer defines the kind \(self.kind) in \(group)"
        }
        let versions = definition.spec["versions"]?.arrayValue ?? []
        let version = versions.first { "\(group)/\($0["name"]?.stringValue ?? "")" == self.apiVersion }
        guard let version else { return "the kind \(self.kind) has no version \(self.apiVersion)" }
        return unknownField(in: version["schema", "openAPIV3Schema"] ?? [:])
            .map { "the path \(self.path ?? "") names the field \($0), which a \(self.kind) does not have" }
    }

    private func unknownField(in root: JSONValue) -> String? {
        var schema = root
        for name in (self.path ?? "").split(separator: ".").map(String.init) {
            guard let next = schema["properties", name] ?? schema["items"] else {
                let isOpen = schema["properties"] == nil || schema["x-kubernetes-preserve-unknown-fields"] == true
                return isOpen || name == "metadata" ? nil : name
            }
            schema = next
        }
        return nil
    }
}

import CorbelAPI

/// Fields of a manifest that other clients legitimately own, according to the server's record of field managers
/// (`metadata.managedFields`). Resetting them would mean fighting a controller forever.
enum ForeignFields {
    private static let caBundleField = "caBundle"

    /// Returns the manifest without the fields that now belong to other clients.
    static func removed(from manifest: Unstructured, as live: Unstructured) -> Unstructured {
        let managers = live.json["metadata", "managedFields"]?.arrayValue ?? []
        var stripped = manifest
        if isScaled(managers) { stripped.json["spec", "replicas"] = nil }
        // The rules of an aggregated ClusterRole are collected from other roles.
        if manifest.groupKind == ClusterRole.groupKind, manifest.json["aggregationRule"]?.objectValue != nil {
            stripped.json["rules"] = nil
        }
        if manifest.groupKind == CustomResourceDefinition.groupKind,
            let versions = manifest.spec["versions"]?.arrayValue
        {
            stripped.json["spec", "versions"] = .array(withoutRetired(versions, of: live, managers))
        }
        let injectors = caInjectors(among: managers)
        guard !injectors.isEmpty else { return stripped }
        stripped.json["spec", caBundleField] = nil
        stripped.json["spec", "conversion", "webhook", "clientConfig", caBundleField] = nil
        // Some charts let a webhook fail open until its controller has injected the CA and enforces it.
        let setsPolicy = injectors.contains { containsField("f:failurePolicy", in: $0["fieldsV1"] ?? [:]) }
        stripped.json["webhooks"] = manifest.json["webhooks"]?.arrayValue.map { webhooks in
            .array(
                webhooks.map { original in
                    var webhook = original
                    webhook["clientConfig", caBundleField] = nil
                    if setsPolicy { webhook["failurePolicy"] = nil }
                    return webhook
                })
        }
        return stripped
    }

    /// Whether the replica count belongs to an autoscaler, or to a user who has scaled the workload.
    private static func isScaled(_ managers: [JSONValue]) -> Bool {
        managers.contains { manager in
            manager["subresource"] == "scale" && manager["fieldsV1", "f:spec", "f:replicas"] != nil
        }
    }

    /// Leaves out the former versions of a CRD that its operator has removed, as CDI's does at each start.
    private static func withoutRetired(
        _ versions: [JSONValue], of live: Unstructured, _ managers: [JSONValue]
    ) -> [JSONValue] {
        let isEdited = managers.contains {
            $0["manager"]?.stringValue != LayerReconciler.fieldManager && $0["fieldsV1", "f:spec", "f:versions"] != nil
        }
        guard isEdited, let stored = versions.first(where: { $0["storage"] == true }).map(age) else { return versions }
        let remaining = (live.spec["versions"]?.arrayValue ?? []).map { $0["name"] }
        return versions.filter { remaining.contains($0["name"]) || !age(of: $0).lexicographicallyPrecedes(stored) }
    }

    /// Orders versions as they are usually introduced: v1alpha1, v1beta1, v1, v2alpha1. Other names come last.
    private static func age(of version: JSONValue) -> [Int] {
        guard let match = version["name"]?.stringValue?.wholeMatch(of: /v([0-9]+)(?:(alpha|beta)([0-9]+))?/) else {
            return [.max]
        }
        return [Int(match.1) ?? .max, match.2.map { $0 == "alpha" ? 0 : 1 } ?? 2, match.3.flatMap { Int($0) } ?? 0]
    }

    /// Returns the controllers that have replaced the manifest's CA bundle.
    private static func caInjectors(among managers: [JSONValue]) -> [JSONValue] {
        func isOwn(_ manager: JSONValue) -> Bool { manager["manager"]?.stringValue == LayerReconciler.fieldManager }
        let owners = managers.filter { containsField("f:\(caBundleField)", in: $0["fieldsV1"] ?? [:]) }
        return managers.contains(where: isOwn) && !owners.contains(where: isOwn) ? owners : []
    }

    private static func containsField(_ field: String, in fields: JSONValue) -> Bool {
        fields.objectValue?.contains { $0.key == field || containsField(field, in: $0.value) } ?? false
    }
}

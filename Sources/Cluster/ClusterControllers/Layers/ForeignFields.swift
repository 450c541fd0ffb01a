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
        if hasForeignCABundle(managers) {
            stripped.json["spec", caBundleField] = nil
            stripped.json["spec", "conversion", "webhook", "clientConfig", caBundleField] = nil
            stripped.json["webhooks"] = manifest.json["webhooks"]?.arrayValue.map { webhooks in
                .array(webhooks.map(withoutCABundle))
            }
        }
        return stripped
    }

    /// Whether the replica count belongs to an autoscaler, or to a user who has scaled the workload.
    private static func isScaled(_ managers: [JSONValue]) -> Bool {
        managers.contains { manager in
            manager["subresource"] == "scale" && manager["fieldsV1", "f:spec", "f:replicas"] != nil
        }
    }

    /// Whether a controller has replaced the manifest's CA bundle.
    private static func hasForeignCABundle(_ managers: [JSONValue]) -> Bool {
        func isOwn(_ manager: JSONValue) -> Bool { manager["manager"]?.stringValue == LayerReconciler.fieldManager }
        let owners = managers.filter { containsField("f:\(caBundleField)", in: $0["fieldsV1"] ?? [:]) }
        return managers.contains(where: isOwn) && !owners.isEmpty && !owners.contains(where: isOwn)
    }

    private static func containsField(_ field: String, in fields: JSONValue) -> Bool {
        fields.objectValue?.contains { $0.key == field || containsField(field, in: $0.value) } ?? false
    }

    private static func withoutCABundle(_ webhook: JSONValue) -> JSONValue {
        var stripped = webhook
        stripped["clientConfig", caBundleField] = nil
        return stripped
    }
}

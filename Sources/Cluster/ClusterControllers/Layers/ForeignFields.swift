import CorbelAPI

/// Fields of a manifest that other clients legitimately own, according to the server's record of field managers
/// (`metadata.managedFields`). Resetting them would mean fighting a controller forever.
enum ForeignFields {
    private static let authority = "caBundle"

    /// Returns the manifest without the fields that now belong to other clients.
    static func removed(from manifest: Unstructured, as live: Unstructured) -> Unstructured {
        let managers = live.json["metadata", "managedFields"]?.arrayValue ?? []
        var rest = manifest
        if isScaled(managers) { rest.json["spec", "replicas"] = nil }
        if hasForeignCABundle(managers) {
            rest.json["spec", authority] = nil
            rest.json["spec", "conversion", "webhook", "clientConfig", authority] = nil
            rest.json["webhooks"] = manifest.json["webhooks"]?.arrayValue.map { webhooks in
                .array(webhooks.map(withoutCABundle))
            }
        }
        return rest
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
        let owners = managers.filter { names("f:\(authority)", in: $0["fieldsV1"] ?? [:]) }
        return managers.contains(where: isOwn) && !owners.isEmpty && !owners.contains(where: isOwn)
    }

    private static func names(_ field: String, in fields: JSONValue) -> Bool {
        fields.objectValue?.contains { $0.key == field || names(field, in: $0.value) } ?? false
    }

    private static func withoutCABundle(_ webhook: JSONValue) -> JSONValue {
        var rest = webhook
        rest["clientConfig", authority] = nil
        return rest
    }
}

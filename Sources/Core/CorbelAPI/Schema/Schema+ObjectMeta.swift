extension Schema {
    /// The schema of a whole object, derived from the schema of its kind's own fields.
    var withTypeAndMetadata: Schema {
        var whole = self
        whole.properties["apiVersion"] = .string("The group and version of the schema, such as `apps/v1`.")
        whole.properties["kind"] = .string("The kind of the object, such as `ConfigMap`.")
        whole.properties["metadata"] = .objectMeta
        return whole
    }

    /// The metadata of every object (`metav1.ObjectMeta`).
    public static let objectMeta = Schema.object(
        "Standard metadata of the object.",
        [
            "name": .string("The name, unique among objects of the same kind in a namespace. Cannot be updated."),
            "generateName": .string("A prefix from which the server generates a unique name if no name is set."),
            "namespace": .string("The namespace. Cannot be updated."),
            "uid": .string("The unique ID of the object, never used for another one. Set by the server."),
            "selfLink": .string("No longer used."),
            "resourceVersion": .string(
                "The internal version of the object, which changes with every write. Set by the server; opaque to "
                    + "clients."),
            "generation": .integer(
                "A sequence number that increases with every change of the desired state. Set by the server."),
            "creationTimestamp": .nullableTime("When the object was created. Set by the server."),
            "deletionTimestamp": .nullableTime("When the object is due to be deleted. Set by the server."),
            "deletionGracePeriodSeconds": .integer(
                "How long the object may take to terminate, in seconds. Set by the server."),
            "labels": .strings("Keys and values that selectors can match."),
            "annotations": .strings("Keys and values that tools store with the object."),
            "ownerReferences": .array(
                "The owners of the object.", of: .ownerReference, .map(keys: ["uid"])),
            "finalizers": .array(
                "The finalizers that must be removed before the object is deleted.",
                of: Schema(.string, "The name of a finalizer."), .set),
            "managedFields": .array(
                "The fields that each manager has set. Maintained by the server.", of: .managedFieldsEntry),
        ])

    private static let ownerReference = Schema.object(
        "An owner of the object.", required: ["apiVersion", "kind", "name", "uid"],
        [
            "apiVersion": .string("The API version of the owner."),
            "kind": .string("The kind of the owner."),
            "name": .string("The name of the owner."),
            "uid": .string("The UID of the owner."),
            "controller": .boolean("Whether the owner controls the object."),
            "blockOwnerDeletion": .boolean(
                "Whether a foreground deletion of the owner waits until the object is deleted."),
        ]
    ).atomic

    private static let managedFieldsEntry = Schema.object(
        "The fields that one manager has set.",
        [
            "manager": .string("The name of the manager."),
            "operation": .string("How the manager writes: Apply or Update."),
            "apiVersion": .string("The API version of the fields."),
            "time": .nullableTime("When the entry last changed."),
            "fieldsType": .string("The format of the fields: FieldsV1."),
            "fieldsV1": .anyObject("The fields, as a tree."),
            "subresource": .string("The subresource that the manager wrote to; empty for the object itself."),
        ])
}

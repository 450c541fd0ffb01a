import APIMachinery
import CorbelAPI
import ResourceClient
import WebUI
import YAML

/// A request to the API that a form makes, or shows as YAML.
struct Write: Sendable {
    private enum Operation: Sendable {
        case create(Unstructured)
        case apply(Unstructured)
        case patch(ObjectKey, JSONValue, result: Unstructured?)
        case delete(ObjectKey)
        case display(Unstructured)
    }

    private let operation: Operation

    static func create(_ object: some Resource) -> Write { Write(operation: .create(Unstructured(object))) }

    /// Creates or changes an object by server-side apply, and takes over the fields that it has.
    static func apply(_ object: some Resource) -> Write { Write(operation: .apply(Unstructured(object))) }

    /// Applies a merge patch, whatever the object's revision. To edit an object, use ``FormState/edit(_:_:)``.
    static func patch(_ key: ObjectKey, _ patch: JSONValue) -> Write {
        Write(operation: .patch(key, patch, result: nil))
    }

    /// Changes an object, provided that it is still at the revision of `old`.
    static func change(from old: Unstructured, to new: Unstructured) -> Write {
        var patch = MergePatch.make(from: old.json, to: new.json)
        patch["metadata", "resourceVersion"] = .string(old.resourceVersion)
        return Write(operation: .patch(old.key, patch, result: new))
    }

    static func delete(_ key: ObjectKey) -> Write { Write(operation: .delete(key)) }

    /// Only appears in the YAML: an object that the submission's completion writes in another way.
    static func display(_ object: some Resource) -> Write { Write(operation: .display(Unstructured(object))) }

    /// Returns the object as it is stored; `nil` if there is none.
    func perform(with client: any ResourceClient) async throws -> Unstructured? {
        let options = WriteOptions(fieldManager: PageContext.fieldManager)
        switch operation {
        case .create(let object): return try await client.create(object, options)
        case .apply(let object): return try await client.apply(object, by: options.fieldManager, force: true)
        case .patch(let key, let patch, _): return try await client.patch(key, .merge, patch, subresource: nil, options)
        case .delete(let key): try await client.delete(key)
        case .display: break
        }
        return nil
    }

    /// A YAML document that describes the write, without the data of a Secret.
    var yaml: String {
        switch operation {
        case .create(let object), .apply(let object), .display(let object), .patch(_, _, let object?):
            object.json.manifest(of: object.groupKind).yamlText
        case .patch(let key, let patch, nil): "# Merge patch of \(key)\n" + patch.manifest(of: key.kind).yamlText
        case .delete(let key): "# Deletes \(key)\n"
        }
    }
}

extension JSONValue {
    /// Returns what a user would write of an object: no status, no metadata of the server, and no data of a Secret.
    func manifest(of kind: GroupKind) -> JSONValue {
        var manifest = self
        manifest["status"] = nil
        for name in ["uid", "resourceVersion", "generation", "creationTimestamp", "managedFields", "finalizers"] {
            manifest["metadata", name] = nil
        }
        guard kind == Secret.groupKind else { return manifest }
        // kubectl keeps a copy of the data in an annotation.
        manifest["metadata", "annotations"] = nil
        for part in ["data", "stringData"] {
            for key in manifest[part]?.objectValue?.keys ?? [] { manifest[part, key] = "(hidden)" }
        }
        return manifest
    }
}

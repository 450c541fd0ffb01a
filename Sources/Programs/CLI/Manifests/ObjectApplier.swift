import APIMachinery
import CorbelAPI
import KubeClient
import ResourceClient

/// The result of applying an object.
struct AppliedObject: Sendable, Hashable {
    enum Action: String, Sendable {
        case created, configured, unchanged
    }

    var action: Action
    /// The object on the server afterwards; after a dry run, the object as it would be.
    var object: Unstructured
    /// The object on the server before; `nil` if there was none.
    var before: Unstructured?
    var resource: GroupResource
    /// The fields that other managers own, because of which the apply would be refused.
    var conflicts: [StatusError.Cause] = []

    /// `edgecluster.corbel.dev/site configured`, as kubectl prints it.
    var line: String { "\(title) \(action.rawValue)" }

    /// `edgecluster.corbel.dev/site`.
    var title: String {
        let singular = object.kind.lowercased() + (resource.group.isEmpty ? "" : ".\(resource.group)")
        return "\(singular)/\(object.name)"
    }

    /// `{apiVersion, kind, namespace?, name, action, conflicts?: [{field, message}]}`.
    var json: JSONValue {
        var json = object.reference
        json["action"] = .string(action.rawValue)
        if !conflicts.isEmpty {
            json["conflicts"] = .array(
                conflicts.map { ["field": .string($0.field), "message": .string($0.message)] })
        }
        return json
    }
}

/// Applies objects with server-side apply.
struct ObjectApplier: Sendable {
    static let fieldManager = "corbel"

    var client: KubeClient
    var kinds: KindResolver
    /// The namespace for objects that do not name one.
    var namespace: String
    var force = false
    var isDryRun = false

    /// Returns the manifests with their kinds checked and their namespaces filled in, in the order of their
    /// dependencies: namespaces first, clusters last.
    ///
    /// - Throws: ``CommandFailure`` that names the file, the line and the object, before anything is written.
    func prepare(_ manifests: [Manifest]) throws -> [Manifest] {
        let prepared = try manifests.map { manifest in
            let definition = try kind(of: manifest)
            var prepared = manifest
            if definition.isNamespaced {
                if prepared.object.namespace.isEmpty { prepared.object.namespace = namespace }
            } else {
                prepared.object.namespace = ""
            }
            return prepared
        }
        let ordered = prepared.enumerated().sorted { left, right in
            (Self.rank(left.element.object), left.offset) < (Self.rank(right.element.object), right.offset)
        }
        return ordered.map(\.element)
    }

    private static func rank(_ object: Unstructured) -> Int {
        switch object.groupKind {
        case Namespace.groupKind: 0
        case EdgeCluster.groupKind: 2
        default: 1
        }
    }

    private func kind(of manifest: Manifest) throws -> ResourceDefinition {
        do {
            return try kinds.resolve(manifest.object)
        } catch let failure as CommandFailure {
            throw CommandFailure("\(manifest.place): \(failure.message)", hint: failure.hint)
        }
    }

    /// - Parameter resourceVersion: The revision that the object must still have.
    /// - Throws: ``CommandFailure`` that names the object; a `StatusError` for transient errors, and if the object no
    ///   longer has that revision.
    func apply(_ manifest: Manifest, over resourceVersion: String? = nil) async throws -> AppliedObject {
        do {
            return try await write(manifest, over: resourceVersion)
        } catch let error as StatusError where !error.isTransient {
            // Without causes, the conflict is over the revision, not over a field that another manager owns.
            if error.reason == .conflict, error.causes.isEmpty, resourceVersion != nil { throw error }
            throw Self.failure(error, manifest)
        }
    }

    /// Returns what an apply would do, and the fields because of which it would be refused.
    func preview(_ manifest: Manifest) async throws -> AppliedObject {
        var rehearsal = self
        (rehearsal.isDryRun, rehearsal.force) = (true, false)
        do {
            return try await rehearsal.write(manifest, over: nil)
        } catch let error as StatusError where !error.isTransient {
            guard error.reason == .conflict else { throw Self.failure(error, manifest) }
            rehearsal.force = true
            var applied = try await rehearsal.apply(manifest)
            applied.conflicts = error.causes
            return applied
        }
    }

    private func write(_ manifest: Manifest, over resourceVersion: String?) async throws -> AppliedObject {
        var object = manifest.object
        object.json["status"] = nil
        object.json["metadata", "managedFields"] = nil
        if let resourceVersion { object.resourceVersion = resourceVersion }
        var options = WriteOptions(fieldManager: Self.fieldManager)
        options.force = force
        options.isDryRun = isDryRun
        // Otherwise the server would silently drop misspelt fields.
        options.validation = .strict
        let before = try await client.find(object.key)
        let after = try await client.patch(object.key, .apply, object.json, subresource: nil, options)
        return AppliedObject(
            action: Self.action(before, after), object: after, before: before,
            resource: try kind(of: manifest).groupResource)
    }

    /// Compares only the content: a dry run stores nothing, so its revision does not show a change.
    private static func action(_ before: Unstructured?, _ after: Unstructured) -> AppliedObject.Action {
        guard let before else { return .created }
        return before.withoutBookkeeping == after.withoutBookkeeping ? .unchanged : .configured
    }

    private static func failure(_ error: StatusError, _ manifest: Manifest) -> CommandFailure {
        let hint =
            switch error.reason {
            case .conflict where !error.causes.isEmpty:
                "another manager owns these fields; pass --force-conflicts to take them over"
            case .conflict where !manifest.object.resourceVersion.isEmpty || !manifest.object.uid.isEmpty:
                "the file is a copy of an object: see what has changed there since, then remove "
                    + "metadata.resourceVersion and metadata.uid from the file"
            case .notFound: "the namespace \(manifest.object.namespace) does not exist: create it first"
            default: CommandFailure(answer: error).hint
            }
        return CommandFailure("\(manifest.place): \(error.message)", hint: hint)
    }
}

extension ResourceClient {
    /// Changes an object by a merge patch based on its current state, with the commands' field manager.
    func amend(_ key: ObjectKey, _ change: (Unstructured) throws -> JSONValue?) async throws -> Unstructured {
        try await amend(key, by: ObjectApplier.fieldManager, change)
    }

    /// Changes the intent of a cluster by a merge patch based on its current state, and makes the manager that applies
    /// the cluster own the changed fields, so that its next apply meets no conflict.
    ///
    /// - Parameter manager: A field manager that writes nothing else.
    func amendIntent(
        of cluster: ObjectKey, by manager: String, _ change: (EdgeCluster) -> JSONValue?
    ) async throws -> Unstructured {
        _ = try await amend(cluster, by: manager) { change(EdgeCluster(json: $0.json)) }
        return try await amend(cluster) { object in
            let given = ManagedFields.handingOver(updatesOf: manager, toApplierOf: ["spec", "pools"], in: object)
            guard given != object else { return nil }
            return ["metadata": ["managedFields": given.json["metadata", "managedFields"] ?? []]]
        }
    }
}

extension Unstructured {
    /// The fields that identify the object in a result: `{apiVersion, kind, namespace?, name}`.
    var reference: JSONValue {
        var json: JSONValue = ["apiVersion": .string(apiVersion), "kind": .string(kind), "name": .string(name)]
        if !namespace.isEmpty { json["namespace"] = .string(namespace) }
        return json
    }

    /// The object without the fields that the server maintains.
    var withoutBookkeeping: JSONValue {
        var json = json
        for field in ["resourceVersion", "generation", "managedFields", "creationTimestamp", "uid"] {
            json["metadata", field] = nil
        }
        json["status"] = nil
        return json
    }
}

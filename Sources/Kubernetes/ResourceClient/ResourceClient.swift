public import APIMachinery
public import CorbelAPI

/// Reads, writes and watches the objects of one API server, wherever it is: in this process, at the hub or at a
/// site.
///
/// Every error that crosses the protocol is a `StatusError`. If a response is lost, its reason is `timeout` or
/// `serviceUnavailable`: the caller has to read again, and must not assume any outcome.
public protocol ResourceClient: Sendable {
    /// - Throws: `notFound` if there is no such object.
    func get(_ key: ObjectKey) async throws -> Unstructured

    /// Returns the object, or `nil` if it is still at the revision that the caller has. A server that supports
    /// conditional reads does not send the object in that case.
    ///
    /// - Throws: `notFound` if there is no such object.
    func get(_ key: ObjectKey, unlessAt resourceVersion: String) async throws -> Unstructured?

    /// Returns whether the object exists. No more than its metadata is sent, however long it is.
    func exists(_ key: ObjectKey) async throws -> Bool

    func list(_ kind: GroupKind, _ options: ListOptions) async throws -> ResourceList

    /// Watches the changes after `options.resourceVersion`, which comes from a list. The stream ends when the server
    /// ends it. It throws `expired` if the server no longer has that revision, and the caller lists again. A watch
    /// without a revision is rejected with `badRequest`.
    func watch(_ kind: GroupKind, _ options: ListOptions) async throws -> AsyncThrowingStream<WatchEvent, any Error>

    func create(_ object: Unstructured, _ options: WriteOptions) async throws -> Unstructured

    /// Replaces the object, or the part of it that `subresource` names. An object that has a resourceVersion only
    /// replaces that exact revision. To change a replica count, patch `scale`, whose object is of another kind.
    func update(_ object: Unstructured, subresource: Subresource?, _ options: WriteOptions) async throws -> Unstructured

    func patch(
        _ key: ObjectKey, _ type: PatchType, _ body: JSONValue, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured

    func delete(_ key: ObjectKey, _ options: DeleteOptions) async throws

    /// Evicts a pod (policy/v1 Eviction).
    ///
    /// - Throws: `tooManyRequests` while a PodDisruptionBudget forbids it.
    func evict(_ pod: ObjectKey, _ options: DeleteOptions) async throws

    /// Returns at most 64 KiB of a container's log.
    ///
    /// - Throws: `notFound` if there is no such pod, or the server has no kubelets.
    func log(of pod: ObjectKey, _ options: PodLogOptions) async throws -> String
}

/// A part of an object with a path of its own.
public enum Subresource: String, Sendable, Hashable {
    case status
    case scale
    /// The approval of a CertificateSigningRequest.
    case approval
}

/// The options of a list or a watch.
public struct ListOptions: Sendable, Hashable {
    /// The namespace; `nil` for all namespaces.
    public var namespace: String?
    public var labelSelector = ""
    public var fieldSelector = ""
    /// The revision that a watch starts after.
    public var resourceVersion = ""
    /// The maximum number of objects on a page; 0 for no limit.
    public var limit = 0
    public var continueToken = ""

    public init(namespace: String? = nil) { self.namespace = namespace }

    /// Selects the objects of a cluster by Cluster API's label.
    public init(namespace: String, ofCluster name: String) {
        self.namespace = namespace
        labelSelector = "\(WellKnown.clusterName)=\(name)"
    }
}

extension StatusError {
    /// The error for a watch without a resourceVersion.
    public static let watchWithoutRevision = StatusError(
        .badRequest, "a watch requires the resourceVersion of a list")
}

/// The options of a write.
public struct WriteOptions: Sendable, Hashable {
    /// The owner of the fields that are written (`metadata.managedFields`).
    public var fieldManager: String
    /// Whether an apply takes over fields that have other owners.
    public var force = false
    /// Whether to do everything but persist the write (`dryRun=All`).
    public var isDryRun = false
    /// How the server treats fields that the kind does not have. By default, it drops them with a warning.
    public var validation: FieldValidation?

    public init(fieldManager: String) { self.fieldManager = fieldManager }
}

/// A consistent list and its revision.
public struct ResourceList: Sendable, Hashable {
    public var items: [Unstructured]
    public var resourceVersion: String
    /// The token for the next page; empty on the last.
    public var continueToken: String

    public init(items: [Unstructured], resourceVersion: String, continueToken: String = "") {
        self.items = items
        self.resourceVersion = resourceVersion
        self.continueToken = continueToken
    }
}

/// A change reported by a watch.
public enum WatchEvent: Sendable, Hashable {
    case added(Unstructured)
    case modified(Unstructured)
    /// The object as it last was, with the revision of its deletion.
    case deleted(Unstructured)
    /// Every change to this kind up to this revision has been reported.
    case bookmark(resourceVersion: String)
}

extension ResourceClient {
    public func get(_ key: ObjectKey, unlessAt resourceVersion: String) async throws -> Unstructured? {
        let object = try await get(key)
        return object.resourceVersion == resourceVersion ? nil : object
    }

    public func exists(_ key: ObjectKey) async throws -> Bool { try await find(key) != nil }

    public func log(of pod: ObjectKey, _ options: PodLogOptions) async throws -> String {
        throw StatusError(.notFound, "this server has no logs of pods")
    }

    /// Returns the object, or `nil` if it does not exist.
    public func find(_ key: ObjectKey) async throws -> Unstructured? {
        do {
            return try await get(key)
        } catch let error as StatusError where error.reason == .notFound {
            return nil
        }
    }

    /// Returns the object with a key or, if the key has no name, those of its kind that a selector matches.
    ///
    /// - Parameter key: Without a name and a namespace, it covers all namespaces.
    /// - Throws: `StatusError`, also if the named object does not exist, or if there are more than 5,000.
    public func objects(_ key: ObjectKey, labelSelector: String) async throws -> [Unstructured] {
        guard key.name.isEmpty else { return [try await get(key)] }
        let limit = 5000
        var options = ListOptions(namespace: key.namespace.isEmpty ? nil : key.namespace)
        options.labelSelector = labelSelector
        options.limit = 500
        var objects: [Unstructured] = []
        repeat {
            guard objects.count < limit else {
                throw StatusError(.requestEntityTooLarge, "there are more than \(limit): use a selector")
            }
            let page = try await list(key.kind, options)
            objects += page.items
            options.continueToken = page.continueToken
        } while !options.continueToken.isEmpty
        return objects
    }

    /// Returns the object as a view of its kind, or `nil` if it does not exist.
    public func find<Kind: TypedResource>(_: Kind.Type, namespace: String = "", name: String) async throws -> Kind? {
        try await find(Kind.key(namespace: namespace, name: name)).map { Kind($0) }
    }

    /// Returns the objects with these names as views of their kind, without those that do not exist.
    public func find<Kind: TypedResource>(_: Kind.Type, namespace: String, names: [String]) async throws -> [Kind] {
        var found: [Kind] = []
        for name in names {
            if let object = try await find(Kind.self, namespace: namespace, name: name) { found.append(object) }
        }
        return found
    }

    public func list<Kind: TypedResource>(_: Kind.Type, namespace: String? = nil) async throws -> [Kind] {
        try await list(Kind.groupKind, ListOptions(namespace: namespace)).items.map { Kind(json: $0.json) }
    }

    public func create<Kind: TypedResource>(_ object: Kind, by manager: String) async throws -> Kind {
        Kind(json: try await create(Unstructured(object), WriteOptions(fieldManager: manager)).json)
    }

    public func update<Kind: TypedResource>(_ object: Kind, by manager: String) async throws -> Kind {
        let options = WriteOptions(fieldManager: manager)
        return Kind(json: try await update(Unstructured(object), subresource: nil, options).json)
    }

    public func updateStatus<Kind: TypedResource>(_ object: Kind, by manager: String) async throws -> Kind {
        let options = WriteOptions(fieldManager: manager)
        return Kind(json: try await update(Unstructured(object), subresource: .status, options).json)
    }

    /// Deletes an object without preconditions, with its kind's default propagation policy.
    public func delete(_ key: ObjectKey) async throws { try await delete(key, DeleteOptions()) }

    /// Applies an object (server-side apply).
    public func apply(_ object: Unstructured, by manager: String, force: Bool = false) async throws -> Unstructured {
        var options = WriteOptions(fieldManager: manager)
        options.force = force
        return try await patch(object.key, .apply, object.json, subresource: nil, options)
    }

    /// Changes an object with a merge patch based on its current state. Retries on a conflict.
    ///
    /// - Parameter change: Returns the patch, or `nil` if there is nothing to change.
    /// - Throws: `conflict` if the object keeps changing.
    public func amend(
        _ key: ObjectKey, by manager: String, _ change: (Unstructured) throws -> JSONValue?
    ) async throws -> Unstructured {
        for _ in 1..<8 {
            let object = try await get(key)
            guard var patch = try change(object) else { return object }
            patch["metadata", "resourceVersion"] = .string(object.resourceVersion)
            do {
                return try await self.patch(key, .merge, patch, subresource: nil, WriteOptions(fieldManager: manager))
            } catch let error as StatusError where error.reason == .conflict {
                // Admission refuses with the same status, and its message says what to do.
                if try await get(key).resourceVersion == object.resourceVersion { throw error }
            }
        }
        throw StatusError(.conflict, "\(key) is changing too quickly to be updated; try again in a moment")
    }
}

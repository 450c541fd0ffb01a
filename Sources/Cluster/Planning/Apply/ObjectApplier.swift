import APIMachinery
import CorbelAPI
import Reports
public import ResourceClient

/// Applies objects with server-side apply.
public struct ObjectApplier: Sendable {
    public static let fieldManager = "corbel"

    public let client: any ResourceClient
    private let kinds: KindResolver
    public let namespace: String
    private var force: Bool
    private var isDryRun: Bool

    /// - Parameters:
    ///   - namespace: The namespace for objects that do not name one.
    ///   - force: Whether to take over fields that other managers own.
    public init(
        client: any ResourceClient, kinds: KindResolver, namespace: String, force: Bool = false, isDryRun: Bool = false
    ) {
        self.client = client
        self.kinds = kinds
        self.namespace = namespace
        self.force = force
        self.isDryRun = isDryRun
    }

    /// The same applier, but one that stores nothing.
    public var dryRunning: ObjectApplier {
        ObjectApplier(client: client, kinds: kinds, namespace: namespace, force: force, isDryRun: true)
    }

    /// Validates the kinds of the manifests, sets their namespaces, and sorts them: namespaces first, clusters last.
    ///
    /// - Throws: `UserFacingError` with the location of a manifest of an unknown kind.
    public func prepare(_ manifests: [Manifest]) throws -> [Manifest] {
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
        // A host may name a Secret, and a cluster names hosts.
        case EdgeHost.groupKind: 2
        case EdgeCluster.groupKind: 3
        default: 1
        }
    }

    private func kind(of manifest: Manifest) throws -> ResourceDefinition {
        do {
            return try kinds.resolve(manifest.object)
        } catch let failure as UserFacingError {
            throw UserFacingError("\(manifest.location): \(failure.message)", hint: failure.hint)
        }
    }

    /// - Parameter resourceVersion: A precondition for the write.
    /// - Throws: `StatusError` for a transient error or a failed precondition; otherwise `UserFacingError`.
    func apply(_ manifest: Manifest, resourceVersion: String? = nil) async throws -> AppliedObject {
        do {
            return try await write(manifest, resourceVersion: resourceVersion)
        } catch let error as StatusError where !error.isTransient {
            // A conflict without causes is a failed precondition, not a conflict between field managers.
            if error.reason == .conflict, error.causes.isEmpty, resourceVersion != nil { throw error }
            throw Self.failure(error, manifest)
        }
    }

    /// Applies a manifest as a dry run, and records conflicts in the result instead of throwing them.
    func dryRun(_ manifest: Manifest) async throws -> AppliedObject {
        var applier = self
        (applier.isDryRun, applier.force) = (true, false)
        do {
            return try await applier.write(manifest, resourceVersion: nil)
        } catch let error as StatusError where !error.isTransient {
            guard error.reason == .conflict else { throw Self.failure(error, manifest) }
            applier.force = true
            var applied = try await applier.apply(manifest)
            applied.conflicts = error.causes
            return applied
        }
    }

    private func write(_ manifest: Manifest, resourceVersion: String?) async throws -> AppliedObject {
        var object = manifest.object
        object.json["status"] = nil
        object.json["metadata", "managedFields"] = nil
        if let resourceVersion { object.resourceVersion = resourceVersion }
        var options = WriteOptions(fieldManager: Self.fieldManager)
        options.force = force
        options.isDryRun = isDryRun
        // Otherwise the server would drop misspelt fields without an error.
        options.validation = .strict
        let before = try await client.find(object.key)
        let after = try await client.patch(object.key, .apply, object.json, subresource: nil, options)
        var applied = AppliedObject(
            action: Self.action(before, after), object: after, before: before,
            resource: try kind(of: manifest).groupResource)
        if object.hasKind(EdgeCluster.groupKind), object.json["spec", "pools"] != nil {
            let hosts = { (cluster: Unstructured) in EdgeCluster(cluster).pools.flatMap { $0.hosts + $0.spares } }
            let named = Set(hosts(object))
            applied.keptHosts = hosts(after).filter { !named.contains($0) }
        }
        return applied
    }

    /// Compares the content, because a dry run does not change the `resourceVersion`.
    private static func action(_ before: Unstructured?, _ after: Unstructured) -> AppliedObject.Action {
        guard let before else { return .created }
        return before.withoutServerFields == after.withoutServerFields ? .unchanged : .configured
    }

    private static func failure(_ error: StatusError, _ manifest: Manifest) -> UserFacingError {
        let hint =
            switch error.reason {
            case .conflict where !error.causes.isEmpty:
                "another manager owns these fields; pass --force-conflicts to take them over"
            case .conflict where !manifest.object.resourceVersion.isEmpty || !manifest.object.uid.isEmpty:
                "the file is an outdated export; compare it with the live object, then remove "
                    + "metadata.resourceVersion and metadata.uid"
            case .notFound: "the namespace \(manifest.object.namespace) does not exist: create it first"
            default: UserFacingError(response: error).hint
            }
        return UserFacingError("\(manifest.location): \(error.message)", hint: hint)
    }
}

import APIMachinery
public import CorbelAPI
import Reports
public import ResourceClient

/// A change to the spec of one cluster, or a new cluster, with the values of its sensitive variables.
///
/// ``PlanDraft`` shows its consequences, and ``apply(with:)`` makes it.
public struct ClusterEdit: Sendable {
    static let fieldManager = "corbel-edit"

    /// The cluster as it was read; `nil` if it is new.
    public let original: EdgeCluster?
    /// The cluster as it should be.
    public var cluster: EdgeCluster
    /// A version of a profile that is created for the cluster.
    public var newProfile: ClusterProfile?
    /// The entries to write to the cluster's own Secret, by the names of their variables.
    private var sensitiveValues: [String: String] = [:]

    /// Starts a change to a stored cluster.
    public init(changing cluster: EdgeCluster) {
        original = cluster
        self.cluster = cluster
    }

    /// Starts with a cluster that does not exist yet.
    public init(creating cluster: EdgeCluster) {
        original = nil
        self.cluster = cluster
    }

    /// Sets a sensitive variable in the Secret `CLUSTER-variables`, which then takes precedence over the cluster's
    /// other Secrets. Those are never written, because other clusters may use them too.
    public mutating func setSensitiveValue(_ value: String, of variable: String) {
        sensitiveValues[variable] = value
        let name = secretKey.name
        cluster.variablesFrom = [SecretName { $0.name = name }] + cluster.variablesFrom.filter { $0.name != name }
    }

    public var hasChanges: Bool {
        original?.spec != cluster.spec || original?.labels != cluster.labels || !sensitiveValues.isEmpty
            || newProfile != nil
    }

    /// The objects that the edit writes, as a user would apply them. The Secret has only the entries that change.
    public var objects: [Unstructured] {
        var written = EdgeCluster(namespace: cluster.namespace, name: cluster.name)
        written.labels = cluster.labels
        written.spec = cluster.spec
        let others = [newProfile.map { Unstructured($0) }, sensitiveValues.isEmpty ? nil : Unstructured(secret)]
        return others.compactMap(\.self) + [Unstructured(written)]
    }

    /// Writes the Secret, and then the cluster. A Secret that it creates is deleted together with the cluster.
    ///
    /// - Throws: `StatusError`, with the reason `conflict` if the spec has changed since it was read;
    ///   `UserFacingError` if the name of the Secret is taken.
    public func apply(with client: any ResourceClient) async throws {
        let options = WriteOptions(fieldManager: Self.fieldManager)
        let secret = try await writeSecret(with: client, options)
        _ = try await writeProfile(with: client, options)
        guard let original else { return try await create(with: client, secret: secret?.object) }
        _ = try await client.amendSpec(of: cluster.key, by: Self.fieldManager) { live in
            guard live.uid == original.uid, live.spec == original.spec else {
                throw StatusError(.conflict, "\(cluster.name) was changed in the meantime; review the plan again")
            }
            return patch
        }
    }

    /// Returns the objects as the server would store them.
    func dryRun(with client: any ResourceClient) async throws -> [AppliedObject] {
        var options = WriteOptions(fieldManager: Self.fieldManager)
        options.isDryRun = true
        let secret = try await writeSecret(with: client, options)
        let written =
            if original == nil {
                try await client.create(Unstructured(cluster), options)
            } else {
                try await client.patch(cluster.key, .merge, patch, subresource: nil, options)
            }
        let action: AppliedObject.Action =
            original == nil ? .created : original?.spec == written.spec ? .unchanged : .configured
        let applied = AppliedObject(action: action, object: written, resource: EdgeCluster.definition.groupResource)
        return [try await writeProfile(with: client, options), secret, applied].compactMap(\.self)
    }

    private func writeProfile(with client: any ResourceClient, _ options: WriteOptions) async throws -> AppliedObject? {
        guard let newProfile else { return nil }
        let created = try await client.create(Unstructured(newProfile), options)
        return AppliedObject(action: .created, object: created, resource: ClusterProfile.definition.groupResource)
    }

    private func create(with client: any ResourceClient, secret: Unstructured?) async throws {
        let created: Unstructured
        do {
            created = try await client.create(Unstructured(cluster), WriteOptions(fieldManager: Self.fieldManager))
        } catch let error as StatusError where !error.isTransient {
            // A leftover Secret would make the next attempt fail.
            if let secret { try await client.delete(secret.key) }
            throw error
        }
        if var owned = secret {
            owned.ownerReferences = [OwnerReference(to: created, isController: false)]
            _ = try await client.update(owned, subresource: nil, WriteOptions(fieldManager: Self.fieldManager))
        }
        // The user's next step may be `corbel apply` with the cluster's YAML. If this write fails, that command reports
        // a conflict and its remedy; the cluster exists in any case.
        _ = try? await client.amend(created.key) { object in
            let applied = ManagedFields.transferring(
                creationBy: Self.fieldManager, to: ObjectApplier.fieldManager, in: object)
            return ["metadata": ["managedFields": applied.json["metadata", "managedFields"] ?? []]]
        }
    }

    private var secretKey: ObjectKey {
        // `spec.variablesFrom` takes a DNS label.
        Secret.key(namespace: cluster.namespace, name: "\(cluster.name.prefix(53))-variables")
    }

    private var secret: Secret {
        var secret = Secret(namespace: secretKey.namespace, name: secretKey.name)
        secret.encodedData = sensitiveValues.mapValues { Base64.encode(Array($0.utf8)) }
        return secret
    }

    private func writeSecret(with client: any ResourceClient, _ options: WriteOptions) async throws -> AppliedObject? {
        guard !sensitiveValues.isEmpty else { return nil }
        let resource = Secret.definition.groupResource
        guard let live = try await client.find(secretKey) else {
            var new = Unstructured(secret)
            if let original { new.ownerReferences = [OwnerReference(to: original, isController: false)] }
            return AppliedObject(action: .created, object: try await client.create(new, options), resource: resource)
        }
        guard let original,
            original.variableSecretNames.contains(live.name)
                || live.ownerReferences.contains(where: { $0.uid == original.uid })
        else {
            throw UserFacingError(
                "the Secret \(live.name) exists, and does not belong to the cluster \(cluster.name)",
                hint: "delete that Secret, or add it to `spec.variablesFrom`; nothing was changed")
        }
        let entries: JSONValue = ["data": JSONValue(secret.encodedData)]
        let patched = try await client.patch(secretKey, .merge, entries, subresource: nil, options)
        return AppliedObject(action: .configured, object: patched, resource: resource)
    }

    private var patch: JSONValue {
        var patch: JSONValue = ["spec": MergePatch.make(from: original?.spec ?? [:], to: cluster.spec)]
        if let labels = original?.labels, labels != cluster.labels {
            patch["metadata", "labels"] = MergePatch.make(from: JSONValue(labels), to: JSONValue(cluster.labels))
        }
        return patch
    }
}

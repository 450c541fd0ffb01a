import APIMachinery
import CorbelAPI
import HubSync
import ResourceClient

/// Brings a site into the reserved namespace. One write of the marker switches all hosts over. Until then the originals
/// are untouched, so an interrupted attempt starts again.
struct NamespaceMigrator {
    private static let manager = "corbel-agent"
    fileprivate static let active = ["state": "Active"]

    let project: String
    /// A client that shows the namespaces as they are.
    let site: any ResourceClient

    /// Has a site without any objects of Corbel use the reserved namespace from the start.
    func adoptNewSite() async throws {
        if try await site.usesReservedNamespace() { return }
        var labelled = ListOptions(namespace: project)
        labelled.labelSelector = WellKnown.clusterName
        // A restore removes the EdgeCluster, and keeps the Secrets and the inventories of the layers.
        guard try await site.list(EdgeCluster.self, namespace: project).isEmpty,
            try await site.objects(of: [Secret.groupKind, ConfigMap.groupKind], labelled).isEmpty
        else { return }
        do {
            _ = try await claim(Self.active)
        } catch let error as StatusError where error.reason == .alreadyExists {
            // The leader and the pivot both do this.
            guard try await site.usesReservedNamespace() else { throw error }
        }
    }

    /// Copies the cluster's objects, and switches over. The reconcilers must not run meanwhile.
    ///
    /// - Parameter attempt: A random text.
    func migrate(attempt: String) async throws {
        guard var marker = try await discardCopies(attempt: attempt),
            let cluster = try await site.list(EdgeCluster.self, namespace: project).first
        else { return }
        do {
            try await protect()
            try await copy(NamespaceMigration.objects(of: cluster.name, among: objects(in: project)))
            marker.data = Self.active
            _ = try await site.update(marker, by: Self.manager)
        } catch {
            // The site stays as it was, also for an older agent.
            if (try? await discardCopies(attempt: "\(attempt)-failed")) != nil {
                for object in ReservedNamespace.policy { try? await site.delete(object.key) }
            }
            throw error
        }
    }

    /// Applies the namespace's admission policy.
    func protect() async throws {
        for object in ReservedNamespace.policy { try await site.applyAdmissionPolicy(object) }
    }

    /// Deletes what the project's namespace still has of a site that has switched over.
    func removeOriginals(of cluster: String) async throws {
        try await remove(NamespaceMigration.objects(of: cluster, among: objects(in: project)))
    }

    /// Deletes the copies of earlier attempts, and returns the marker of this one; `nil` if the site has switched over.
    ///
    /// The claim follows the list, and makes the switch of any earlier attempt conflict. So even a former leader
    /// never deletes an object that is in use.
    private func discardCopies(attempt: String) async throws -> ConfigMap? {
        let copies = try await objects(in: ReservedNamespace.name).filter { object in
            object.json["metadata", "managedFields"]?.arrayValue?.contains { $0["manager"] == "migration" } == true
        }
        guard let marker = try await claim(["state": "Migrating", "attempt": attempt]) else { return nil }
        try await remove(copies)
        return marker
    }

    /// Writes the marker; returns `nil` if the site has switched over.
    private func claim(_ data: [String: String]) async throws -> ConfigMap? {
        for object in ReservedNamespace.foundation { _ = try await site.apply(object, by: Self.manager, force: true) }
        let key = ReservedNamespace.marker
        let present = try await site.find(key).map { ConfigMap($0) }
        if present?.data == Self.active { return nil }
        var marker = present ?? ConfigMap(namespace: key.namespace, name: key.name)
        marker.data = data
        return try await present == nil ? site.create(marker, by: Self.manager) : site.update(marker, by: Self.manager)
    }

    private func copy(_ originals: [Unstructured]) async throws {
        let options = WriteOptions(fieldManager: "migration")
        var uids: [String: String] = [:]
        for original in originals {
            let wanted = NamespaceMigration.copy(original, uids: uids)
            var created = try await site.create(wanted, options)
            uids[original.uid] = created.uid
            guard let status = wanted.json["status"] else { continue }
            created.json["status"] = status
            _ = try await site.update(created, subresource: .status, options)
        }
    }

    /// All finalizers go first. The garbage collector would otherwise leave a HostMachine that is being deleted.
    private func remove(_ objects: [Unstructured]) async throws {
        for object in objects where !object.finalizers.isEmpty {
            let patch: JSONValue = ["metadata": ["uid": .string(object.uid), "finalizers": .null]]
            _ = try await site.patch(
                object.key, .merge, patch, subresource: nil, WriteOptions(fieldManager: Self.manager))
        }
        for object in objects.reversed() {
            var options = DeleteOptions()
            options.preconditions.uid = object.uid
            do {
                try await site.delete(object.key, options)
            } catch let error as StatusError where error.reason == .notFound {
                continue
            }
        }
    }

    private func objects(in namespace: String) async throws -> [Unstructured] {
        try await site.objects(of: NamespaceMigration.kinds, ListOptions(namespace: namespace))
    }
}

extension ResourceClient {
    /// Whether the site keeps Corbel's objects in the reserved namespace.
    func usesReservedNamespace() async throws -> Bool {
        do {
            return try await find(ReservedNamespace.marker).map { ConfigMap($0).data } == NamespaceMigrator.active
        } catch let error as StatusError where error.reason == .forbidden {
            // A site of 0.1.0 lacks the Role too.
            return false
        }
    }
}

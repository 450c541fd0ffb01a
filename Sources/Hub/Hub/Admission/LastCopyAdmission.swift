import APIServer
import ClusterControllers
import CorbelAPI
import HubRegistry
import ResourceClient

/// Rejects a request that would destroy snapshots, a machine's disks, or secret values that the hub has generated, as a
/// side effect. The annotation `corbel.dev/confirm-data-loss` confirms the loss by name.
struct LastCopyAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind, EdgeHost.groupKind, Secret.groupKind, Namespace.groupKind]
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let object = request.object
        guard let old = request.old, !request.isFromHub else { return object }
        if object.hasKind(EdgeCluster.groupKind) {
            try await checkRetention(of: EdgeCluster(object), over: EdgeCluster(old), request)
        } else if object.hasKind(EdgeHost.groupKind), EdgeHost(object).isRevoked, !EdgeHost(old).isRevoked {
            try await checkRevocation(of: EdgeHost(old), request)
        } else if object.hasKind(Secret.groupKind), !Self.confirms(object, object.name) {
            let kept = Secret(object).encodedData
            let losesEntry = Secret(old).encodedData.contains { kept[$0.key] != $0.value }
            if losesEntry, let need = try await need(for: Secret(old)) {
                throw request.invalid([.forbidden("data", "\(need); to change it anyway, \(Self.remedy(old))")])
            }
        }
        return object
    }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        guard !object.isDeleting, !Self.confirms(object, object.name) else { return }
        let remedy = "to delete it anyway, \(Self.remedy(object))"
        if object.hasKind(Secret.groupKind), let need = try await need(for: Secret(object)) {
            throw StatusError.conflict(Secret.definition.groupResource, object.name, "\(need); \(remedy)")
        }
        guard object.hasKind(Namespace.groupKind) else { return }
        let names = try await client.list(EtcdSnapshot.self, namespace: object.name).filter(\.isRestorable).map(\.name)
        guard names.isEmpty else {
            throw StatusError.conflict(
                Namespace.definition.groupResource, object.name,
                "the project has the snapshots \(names.abridged), and their keys; \(remedy)")
        }
    }

    private func checkRevocation(of host: EdgeHost, _ request: AdmissionRequest) async throws {
        guard let name = host.consumerCluster, !Self.confirms(request.object, host.name),
            try await client.find(EdgeCluster.self, namespace: host.namespace, name: name)?.provisionedHosts.contains(
                host.name) == true
        else { return }
        let detail =
            "the provider would delete the machine with its disks; to confirm that, " + Self.remedy(request.object)
        throw request.invalid([.forbidden("spec.revoked", detail)])
    }

    /// The confirmation names a snapshot, so one that stays in a manifest does not cover a later change.
    private func checkRetention(
        of cluster: EdgeCluster, over old: EdgeCluster, _ request: AdmissionRequest
    ) async throws {
        let keep = cluster.backup.keep
        guard keep > 0, keep < old.backup.keep else { return }
        let all = try await snapshots(of: cluster.name, in: cluster.namespace)
        let due = Set(SnapshotRetention.expired(all, of: old, under: old.backup).map(\.name))
        let lost = SnapshotRetention.expired(all, of: cluster, under: cluster.backup).map(\.name).filter {
            !due.contains($0)
        }
        guard let newest = lost.first, !Self.confirms(request.object, newest) else { return }
        let detail =
            "would delete the snapshots \(lost.abridged); to confirm that, "
            + Self.remedy(request.object, naming: newest)
        throw request.invalid([.invalid("spec.backup.keep", JSONValue(keep), detail)])
    }

    /// Returns what needs a Secret that the hub has generated; `nil` if nothing does.
    private func need(for secret: Secret) async throws -> String? {
        let (name, namespace) = (String(secret.name.prefix { $0 != "." }), secret.namespace)
        guard name != secret.name else { return nil }
        if secret.name == ObjectName.recoveryKey(ofHost: name) {
            let isKept = try await client.find(Namespace.self, name: namespace)?.isDeleting == false
            return isKept ? "the Secret has the key that opens the data of \(name) without its TPM" : nil
        }
        if secret.name == ObjectName.volumeKey(name) {
            let isKept = try await client.find(Namespace.self, name: namespace)?.isDeleting == false
            return isKept ? "the Secret has the password of all volume backups of \(name)" : nil
        }
        let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: name)
        if secret.name == ObjectName.snapshotKey(name) {
            guard let recipient = secret.snapshotRecipient,
                try await client.find(Namespace.self, name: namespace)?.isDeleting == false
            else { return nil }
            let opened = try await snapshots(of: name, in: namespace).filter { $0.recipient == recipient }.map(\.name)
            if !opened.isEmpty { return "the Secret has the key of the snapshots \(opened.abridged)" }
            // The site may have snapshots that it has not reported yet.
            let isInUse = cluster.map { $0.backup.recipient == nil || $0.currentBackup.recipient == nil } ?? false
            return isInUse ? "the cluster \(name) encrypts its snapshots to the key in the Secret" : nil
        }
        guard let cluster, !cluster.isDeleting, !cluster.isMoving, !cluster.awaitsRestore,
            secret.ownerReferences.allSatisfy({ $0.uid == cluster.uid })
        else { return nil }
        if secret.name == ObjectName.origin(name) { return "the revisions of \(name) depend on the Secret" }
        let options = ListOptions(namespace: namespace, ofCluster: name)
        let user = try await client.list(ClusterRevision.groupKind, options).items.first { revision in
            ClusterRevision(revision).secretNames.contains(secret.name)
        }
        return user.map { "the Secret has the passwords and other secret values of the revision \($0.name)" }
    }

    private func snapshots(of cluster: String, in namespace: String) async throws -> [EtcdSnapshot] {
        let all = try await client.list(EtcdSnapshot.self, namespace: namespace, ofCluster: cluster)
        return all.filter { !$0.isDeleting }.newestFirst(of: cluster)
    }

    private static func confirms(_ object: Unstructured, _ name: String) -> Bool {
        object.annotation(Annotation.confirmDataLoss) == name
    }

    private static func remedy(_ object: Unstructured, naming name: String? = nil) -> String {
        let scope = object.namespace.isEmpty ? "" : " -n \(object.namespace)"
        return "first run `kubectl annotate --overwrite \(object.kind.lowercased()) \(object.name)\(scope) "
            + "\(Annotation.confirmDataLoss)=\(name ?? object.name)`"
    }
}

import ClusterControllers
public import CorbelAPI
import OCI
public import PKI
import Planning
import Reports
import Revisions
public import Snapshots

/// The objects that give a hub a snapshot, and its cluster if the hub does not have that.
///
/// A host has written the archive, so only the specs and the data of objects that the cluster names are taken from it.
/// The hub then admits them like any others.
public struct SnapshotImport: Sendable {
    /// The snapshot as the hub gets it.
    public let snapshot: EtcdSnapshot
    /// The hub's cluster, or else the one to create.
    public private(set) var cluster: EdgeCluster
    let archive: ArchiveCopy
    let identity: AgeIdentity
    let revision: ClusterRevision
    let layers: [[UInt8]]
    /// The Secrets that the cluster owns.
    private(set) var ownedSecrets: [Secret] = []
    /// The Secrets that outlive the cluster. Those that the hub has stay as they are.
    private(set) var sharedSecrets: [Secret] = []
    var warnings: [String] = []

    /// - Throws: `UserFacingError` if the archive lacks the cluster or its revision.
    public init(
        _ metadata: EtcdSnapshot, _ saved: SavedCluster, from archive: ArchiveCopy, identity: AgeIdentity,
        existing: EdgeCluster?
    ) throws {
        guard let original = saved.find(EdgeCluster.self, name: metadata.clusterName),
            let source = saved.find(ClusterRevision.self, name: metadata.clusterRevision ?? ""),
            source.clusterName == original.name, ObjectName.cluster(ofRevision: source.name) == original.name
        else {
            throw UserFacingError(
                "the archive of \(metadata.name) lacks its cluster or its revision",
                hint: "choose another snapshot with --snapshot")
        }
        var revision = ClusterRevision(namespace: metadata.namespace, name: source.name)
        revision.labels = [WellKnown.clusterName: original.name]
        revision.spec = source.spec
        // This hub signs it. Its name and its digest do not depend on that.
        revision.signature = nil
        // As a requested snapshot, it is kept until a user deletes it.
        var snapshot = EtcdSnapshot(namespace: metadata.namespace, name: metadata.name)
        snapshot.clusterName = original.name
        snapshot.reason = metadata.reason
        snapshot.status = metadata.status
        snapshot.phase = .stored
        snapshot.bucket = nil
        snapshot.digest = archive.blob.digest.description
        snapshot.bytes = archive.blob.size
        snapshot.recipient = identity.recipient.description
        snapshot.recordImages(of: revision)
        (self.snapshot, self.revision, self.archive, self.identity) = (snapshot, revision, archive, identity)
        layers = saved.layers
        cluster = existing ?? Self.recreated(original, in: metadata.namespace)
        addSecrets(of: original, from: saved)
    }

    private static func recreated(_ original: EdgeCluster, in namespace: String) -> EdgeCluster {
        var cluster = EdgeCluster(namespace: namespace, name: original.name)
        cluster.labels = original.labels
        cluster.annotations = [Annotation.awaitsRestore: ""]
        cluster.spec = original.spec
        cluster.json[path: EdgeCluster.fields.isPaused.path] = nil
        // An approval is valid once, and only the former cluster knew whether it was used.
        cluster.updatePolicy.json[UpdatePolicy.fields.approvedRevision.key] = nil
        cluster.updatePolicy.json[UpdatePolicy.fields.approvedDowntime.key] = nil
        return cluster
    }

    private mutating func addSecrets(of original: EdgeCluster, from saved: SavedCluster) {
        let (namespace, name) = (cluster.namespace, cluster.name)
        func secret(_ name: String, _ data: [String: String]?) -> [Secret] {
            var secret = Secret(namespace: namespace, name: name)
            secret.encodedData = data ?? [:]
            return data == nil ? [] : [secret]
        }
        func copy(_ name: String) -> [Secret] { secret(name, saved.find(Secret.self, name: name)?.encodedData) }
        ownedSecrets = revision.layers.flatMap { copy(ObjectName.layerSecret($0.name, of: name)) }
        ownedSecrets += copy(ClusterSettings.secretName(of: name))
        ownedSecrets += secret(ObjectName.origin(name), SavedCluster.origin(of: original, identity: identity))
        sharedSecrets = cluster.siteSecretNames.flatMap(copy)
        if let userData = cluster.userDataSecretName {
            // A site has the user data only as JSON, which is valid YAML.
            let document = saved.find(Secret.self, name: EdgeCluster.userDataDocumentName(name))
            sharedSecrets += secret(userData, document?.encodedData)
        }
        guard original.currentBackup.recipient == nil else { return }
        // The key that the user has kept then also opens the next snapshots.
        let recipient = identity.recipient.description
        sharedSecrets.append(Secret(snapshotKeyOf: cluster, identity: identity.secretText, recipient: recipient))
    }

    /// Whether the hub does not have the cluster.
    var createsCluster: Bool { cluster.uid.isEmpty }

    /// Whether the import gives the cluster its revision and Secrets. Such a cluster runs nothing yet.
    public var definesCluster: Bool { cluster.awaitsRestore }

    /// Puts the new hosts into the pools of the cluster to create, and removes the lost ones.
    ///
    /// - Throws: `UserFacingError` unless all hosts of the pools are then free and reachable.
    mutating func place(_ options: RestoreOptions, among hosts: [EdgeHost]) throws {
        let changes: [PoolChange] =
            options.replacements.sorted { $0.key < $1.key }.map { .replaceHost($0.key, with: $0.value) }
            + options.lostHosts.map { .removeHost($0) }
        for change in changes { cluster.pools = try change.applied(to: cluster.pools) }
        cluster.pools.removeAll { $0.hosts.isEmpty && !$0.isProvisioned && $0.role != .controlPlane }
        let free = Set(hosts.filter { $0.state == .ready && $0.condition(.reachable)?.status != .isFalse }.map(\.name))
        let missing = hostNames.filter { !free.contains($0) }
        guard let first = missing.first else { return }
        throw UserFacingError(
            "these hosts of \(cluster.name) are not registered, free and reachable: \(missing.joined(separator: ", "))",
            hint: "register machines under these names, pass --replace \(first)=NEW to use another host, or "
                + "--lost \(first) to restore without it")
    }

    /// The hosts that the pools name.
    public var hostNames: [String] { cluster.pools.flatMap { $0.hosts + $0.spares } }

    /// What the import will do, as sentences.
    var consequences: [String] {
        var lines = ["The snapshot \(snapshot.name) was taken at \(snapshot.time.rfc3339)."]
        if createsCluster {
            lines.append("The cluster is created from it, with the revision \(revision.name).")
            if !hostNames.isEmpty { lines.append("Its hosts are \(hostNames.joined(separator: ", ")).") }
            let secrets = cluster.referencedSecretNames.joined(separator: ", ")
            if !secrets.isEmpty {
                lines.append("Its hosts get these Secrets, which are created if missing: \(secrets).")
            }
            if let url = cluster.backup.bucket?.url { lines.append("Its next snapshots go to \(url).") }
            lines.append("Hosts that still run the former cluster are not stopped. Switch them off first.")
        }
        return lines + warnings
    }

    /// The plan as human-readable text.
    public var text: String { "Import of \(cluster.name):\n" + consequences.map { "  - \($0)\n" }.joined() }

    /// `{cluster, snapshot, snapshotTime, revision, createsCluster, spec, consequences}`.
    public var json: JSONValue {
        [
            "cluster": .string(cluster.name), "snapshot": .string(snapshot.name),
            "snapshotTime": .string(snapshot.time.rfc3339), "revision": .string(revision.name),
            "createsCluster": .bool(createsCluster), "spec": cluster.spec, "consequences": JSONValue(consequences),
        ]
    }
}

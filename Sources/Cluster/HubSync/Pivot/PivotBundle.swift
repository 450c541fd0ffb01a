import ClusterControllers
public import ControlLoop
public import CorbelAPI
import Digests

/// The objects that a pivot carries to the site.
public struct PivotBundle: Sendable, Hashable {
    /// The kinds that move, top-level objects first.
    public static let movedKinds: [GroupKind] = [
        Cluster.groupKind, HostCluster.groupKind, EdgeControlPlane.groupKind, MachineDeployment.groupKind,
        MachineSet.groupKind, MachineHealthCheck.groupKind, Machine.groupKind, HostMachine.groupKind,
        HostConfig.groupKind,
        HostConfigTemplate.groupKind, HostMachineTemplate.groupKind, Secret.groupKind,
    ]

    /// The objects that belong to the site from the commit on, with their status. Owners precede what they own.
    public var moved: [Unstructured]
    /// The site's copies, without status, of objects that stay at the hub: the EdgeCluster, its revisions, its
    /// hosts' user data, and the Secrets that it names.
    public var copied: [Unstructured]

    public init(moved: [Unstructured], copied: [Unstructured]) {
        self.moved = moved
        self.copied = copied
    }

    /// Creates the bundle of a cluster from a snapshot.
    public init(of cluster: EdgeCluster, in snapshot: Snapshot) {
        let userData = Secret.key(
            namespace: cluster.namespace, name: EdgeCluster.userDataDocumentName(cluster.name))
        let all = Self.movedKinds.flatMap { kind -> [Unstructured] in
            let labelled = snapshot.list(kind, namespace: cluster.namespace, with: .clusterLabel, cluster.name)
            guard kind == Cluster.groupKind else { return labelled.filter { $0.key != userData } }
            let named = snapshot[Cluster.key(namespace: cluster.namespace, name: cluster.name)]
            return labelled.filter { $0.name != cluster.name } + [named].compactMap { $0 }
        }
        moved = OwnerGraph(all).ownersFirst.map(Self.withoutDeletion).map(Self.salted)
        copied = Self.copies(for: cluster, in: snapshot).map(Self.salted)
    }

    /// Returns a Secret annotated with its UID, and any other object unchanged.
    ///
    /// The bundle's digest is in the status of the EdgeCluster, which more users may read than Secrets. Without a
    /// salt that only readers of the Secret know, these users could find a short value by brute force.
    private static func salted(_ object: Unstructured) -> Unstructured {
        guard object.groupKind == Secret.groupKind else { return object }
        var salted = object
        salted.annotations[Annotation.salt] = object.uid
        return salted
    }

    /// Returns an object that can be created at the site: without a deletion that did not finish before the pivot,
    /// since no object can be created as already being deleted.
    private static func withoutDeletion(_ object: Unstructured) -> Unstructured {
        guard object.isDeleting else { return object }
        var copy = object
        copy.json["metadata", "deletionTimestamp"] = nil
        copy.json["metadata", "deletionGracePeriodSeconds"] = nil
        return copy
    }

    private static func copies(for cluster: EdgeCluster, in snapshot: Snapshot) -> [Unstructured] {
        let revisions = snapshot.list(ClusterRevision.self, namespace: cluster.namespace, with: .cluster, cluster.name)
            .map(Unstructured.init)
        let secrets = cluster.copiedSecretNames.sorted().compactMap {
            snapshot.get(Secret.self, namespace: cluster.namespace, name: $0).map(Unstructured.init)
        }
        .filter { !cluster.isLookalikeOfUserData($0) }
        var original = LinkMirror.withSourceGeneration(cluster)
        original.spec = LinkMirror.spec(of: cluster)
        return ([Unstructured(original)] + revisions + secrets).map { object in
            var copy = object
            copy.removeStatus()
            // Later values arrive over the link.
            copy.json["immutable"] = nil
            // The hub's finalizers would never be removed at the site.
            copy.finalizers = []
            // An owner that does not move would be missing in what the site reports.
            copy.ownerReferences = []
            return copy
        }
    }

    /// Identifies the bundle. The digest is the same for the same content in any API server, because it
    /// excludes what the server assigns (UIDs, versions, creation times).
    public var digest: String {
        let canonical: JSONValue = [
            "moved": .array(moved.map(Self.canonical).sorted(by: Self.order)),
            "copied": .array(copied.map(Self.canonical).sorted(by: Self.order)),
        ]
        return SHA256Digest.prefixed(of: canonical.encoded)
    }

    /// Returns the bundle as stored at the site, without missing objects. Replica counts that users have changed there
    /// are ignored.
    func asStored(at site: Snapshot) -> PivotBundle {
        let stored = copied.compactMap { site[$0.key] }.map { object in
            var copy = object
            copy.removeStatus()
            return copy
        }
        let imported = moved.compactMap { object -> Unstructured? in
            guard var copy = site[object.key] else { return nil }
            if PoolScale.isRequested(in: copy) { copy.copyReplicas(from: object) }
            return copy
        }
        return PivotBundle(moved: imported, copied: stored)
    }

    /// Returns an object without server-assigned metadata, and with its owners identified by name instead
    /// of UID.
    static func canonical(_ object: Unstructured) -> JSONValue {
        var json = object.json
        for field in Unstructured.serverAssignedMetadata + ["selfLink"] {
            json["metadata", field] = nil
        }
        let owners = object.ownerReferences.map { "\($0.apiVersion) \($0.kind) \($0.name) \($0.isController)" }
        json["metadata", "ownerReferences"] = owners.isEmpty ? nil : JSONValue(owners.sorted())
        return json
    }

    private static func order(_ left: JSONValue, _ right: JSONValue) -> Bool {
        Unstructured(json: left).key < Unstructured(json: right).key
    }
}

extension PivotBundle {
    /// Returns the bundle as the endpoint serves it.
    public func json(_ status: PivotStatus) -> JSONValue {
        var sent = PivotBundleFormat()
        sent.epoch = status.epoch
        sent.digest = digest
        sent.moved = moved
        sent.copied = copied
        return sent.json
    }

    public init(json: JSONValue) {
        let sent = PivotBundleFormat(json: json)
        moved = sent.moved
        copied = sent.copied
    }
}

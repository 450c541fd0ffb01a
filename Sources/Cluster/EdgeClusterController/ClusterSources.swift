import ClusterControllers
import ControlLoop
import CorbelAPI

/// The watches on objects that a cluster uses but does not own: hosts, profiles, packs and Secrets.
///
/// A project may have a thousand clusters, so a change wakes only those that it can affect.
enum ClusterSources {
    static var watches: [WatchedKind] {
        [
            WatchedKind(EdgeHost.groupKind, predicate: hostChanges) { clusters(ofHost: $0, in: $1) },
            watch(ClusterProfile.groupKind) { object, _ in uses(ClusterProfile(json: object.json)) },
            watch(Pack.groupKind) { object, snapshot in
                let pack = Pack(json: object.json).packName
                let profiles = snapshot.list(ClusterProfile.self, namespace: object.namespace)
                    .filter { $0.layers.contains { $0.pack?.name == pack } }
                return { cluster in profiles.contains { uses($0)(cluster) } }
            },
            WatchedKind(Secret.groupKind, predicate: .spec) { clusters(ofSecret: $0, in: $1) },
        ]
    }

    static var quarantines: WatchedKind {
        watch(ImageQuarantine.groupKind) { _, _ in { cluster in !cluster.openUpdates.isEmpty } }
    }

    /// Of a host's status, only its reachability, its key, its address, its agent, its site properties and what
    /// a repair needs are read.
    private static var hostChanges: ChangePredicate {
        .spec { host in
            let reachability = host.condition(.reachable).map { JSONValue.string($0.status.rawValue) }
            let fields = EdgeHost.fields
            let paths = [
                fields.publicKeyDigest.path, fields.outage.path, fields.repairStatus.path, fields.address.path,
                fields.siteStatus.path, fields.agentVersion.path, fields.agentCapabilities.path,
            ]
            return [reachability] + paths.map { host.json[path: $0] }
        }
    }

    /// - Parameter affects: Selects the clusters that an object affects.
    private static func watch(
        _ kind: GroupKind, _ affects: @escaping @Sendable (Unstructured, Snapshot) -> (EdgeCluster) -> Bool
    ) -> WatchedKind {
        WatchedKind(kind, predicate: .spec) { object, snapshot in
            let isAffected = affects(object, snapshot)
            return snapshot.list(EdgeCluster.self, namespace: object.namespace).filter(isAffected).map(\.key)
        }
    }

    /// Returns the clusters that name or have claimed a host, and those whose Machine names may collide with its own.
    private static func clusters(ofHost host: Unstructured, in snapshot: Snapshot) -> [ObjectKey] {
        let machine = EdgeHost(host).consumerCluster.map { ObjectName.machine(host.name, of: $0) }
        let owners: [String] = machine.map { ObjectName.owners(ofMachine: $0).map(\.cluster) } ?? []
        return clusters(with: .host, host, orNamed: owners, in: snapshot)
    }

    private static func clusters(ofSecret secret: Unstructured, in snapshot: Snapshot) -> [ObjectKey] {
        let owner = String(secret.name.prefix { $0 != "." })
        let isOwn =
            secret.name.hasPrefix(ObjectName.layerSecret("", of: owner)) || secret.name == ObjectName.origin(owner)
        // Most Secrets have no password, and must not cause a search through the project's hosts.
        let hosts =
            secret.json["data", "password"] == nil ? [] : snapshot.list(EdgeHost.self, namespace: secret.namespace)
        let ofHosts = hosts.filter { [$0.site.secretName, $0.bmc?.credentialsFrom?.name].contains(secret.name) }
            .compactMap(\.consumerCluster)
        return clusters(with: .inputSecret, secret, orNamed: ofHosts + (isOwn ? [owner] : []), in: snapshot)
    }

    private static func clusters(
        with relation: Relation, _ object: Unstructured, orNamed names: [String], in snapshot: Snapshot
    ) -> [ObjectKey] {
        let related = snapshot.list(EdgeCluster.self, namespace: object.namespace, with: relation, object.name)
        let all: [String] = names + related.map(\.name)
        return Set(all).sorted().map { EdgeCluster.key(namespace: object.namespace, name: $0) }
            .filter { snapshot[$0] != nil }
    }

    private static func uses(_ profile: ClusterProfile) -> (EdgeCluster) -> Bool {
        { cluster in cluster.profiles.contains { $0.name == profile.profileName || $0.name == profile.name } }
    }
}

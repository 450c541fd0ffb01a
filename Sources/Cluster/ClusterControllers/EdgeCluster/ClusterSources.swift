import ControlLoop
import CorbelAPI

/// Objects that a cluster uses but does not own: hosts, profiles, packs and Secrets, which other clusters may use as
/// well.
///
/// A project may have a thousand clusters, and each reconcile reads the profiles again. So a change wakes only the
/// clusters that it can affect.
enum ClusterSources {
    static var watches: [WatchedKind] {
        [
            // Of a host's status, only its reachability is read.
            watch(EdgeHost.groupKind, .intent { [$0.condition("Reachable").map { .string($0.status.rawValue) }] }) {
                hosts($0, $1)
            },
            watch(ClusterProfile.groupKind) { object, _ in uses(ClusterProfile(json: object.json)) },
            watch(Pack.groupKind) { object, snapshot in
                let pack = Pack(json: object.json).packName
                let profiles = snapshot.list(ClusterProfile.self, namespace: object.namespace)
                    .filter { $0.layers.contains { $0.pack?.name == pack } }
                return { cluster in profiles.contains { uses($0)(cluster) } }
            },
            watch(Secret.groupKind) { object, _ in
                { cluster in
                    cluster.variableSecretNames.contains(object.name) || cluster.userDataSecretName == object.name
                        || EdgeCluster.userDataDocumentName(cluster.name) == object.name
                }
            },
        ]
    }

    /// - Parameter concerns: Selects the clusters that an object affects.
    private static func watch(
        _ kind: GroupKind, _ predicate: ChangePredicate = .intent,
        _ concerns: @escaping @Sendable (Unstructured, Snapshot) -> (EdgeCluster) -> Bool
    ) -> WatchedKind {
        WatchedKind(kind, predicate: predicate) { object, snapshot in
            let isConcerned = concerns(object, snapshot)
            return snapshot.list(EdgeCluster.self, namespace: object.namespace).filter(isConcerned).map(\.key)
        }
    }

    /// Selects the clusters that name or own a host, and those whose Machines may have the name of the host's Machine.
    private static func hosts(_ object: Unstructured, _ snapshot: Snapshot) -> (EdgeCluster) -> Bool {
        let host = EdgeHost(json: object.json)
        let machine = host.consumerCluster.map { ObjectName.machine(host.name, of: $0) }
        let owners = Set(machine.map { ObjectName.owners(ofMachine: $0).map(\.cluster) } ?? [])
        return { cluster in
            if owners.contains(cluster.name) || cluster.members.contains(host.name) { return true }
            if cluster.handedBack.contains(host.name) || cluster.takenBack.contains(host.name) { return true }
            return cluster.pools.contains { $0.hosts.contains(host.name) || $0.spares.contains(host.name) }
        }
    }

    private static func uses(_ profile: ClusterProfile) -> (EdgeCluster) -> Bool {
        { cluster in cluster.profiles.contains { $0.name == profile.profileName || $0.name == profile.name } }
    }
}

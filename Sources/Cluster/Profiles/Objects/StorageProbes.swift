import CorbelAPI

/// The `readyToProceed` probes of layers that install a known storage system and set none of their own.
///
/// A system is recognised by its objects, not by the name of its pack. Helm charts and Palette's packs have no place
/// for probes, and go by many names.
enum StorageProbes {
    /// A volume is `degraded` until all of its replicas are rebuilt, and `unknown` while it is detached.
    private static let longhorn = ReadinessProbe(json: [
        "name": "longhorn-volumes", "object": ["apiVersion": "longhorn.io/v1beta2", "kind": "Volume"],
        "path": "status.robustness", "notIn": ["degraded", "faulted"], "initialDelay": "30s",
    ])

    /// Ceph warns while a placement group is degraded. Rook copies its health once a minute.
    private static let ceph = ReadinessProbe(json: [
        "name": "ceph-health", "object": ["apiVersion": "ceph.rook.io/v1", "kind": "CephCluster"],
        "path": "status.ceph.health", "equals": "HEALTH_OK", "initialDelay": "90s",
    ])

    /// Portworx has no resource for a volume. A node is `Degraded` while its storage is down or rebalancing.
    private static let portworx = ReadinessProbe(json: [
        "name": "portworx-nodes", "object": ["apiVersion": "core.libopenstorage.org/v1", "kind": "StorageNode"],
        "path": "status.phase", "equals": "Online", "initialDelay": "60s",
    ])

    static func probes(forLayerWith objects: [Unstructured]) -> [ReadinessProbe] {
        let defined = objects.filter { $0.hasKind(CustomResourceDefinition.groupKind) }.map(\.name)
        var probes: [ReadinessProbe] = []
        if defined.contains("volumes.longhorn.io") { probes.append(longhorn) }
        if defined.contains("cephclusters.ceph.rook.io") { probes.append(ceph) }
        // Portworx's operator can define its kinds at run time.
        let storageCluster = GroupKind("core.libopenstorage.org", "StorageCluster")
        if objects.contains(where: { $0.hasKind(storageCluster) }) { probes.append(portworx) }
        return probes
    }
}

public import Components
import CorbelAPI
public import Logging
public import ResourceClient
public import SiteServices
import VolumeBackups

/// Backs up and restores a site's volumes, one task in each pass, on the host that leads the site. It needs no hub.
///
/// A pass first removes what an earlier one has left, so a task that a new leader finds unfinished starts again.
public struct VolumeController: Component {
    public let name = "volume backups"
    public let deadline = PassDeadline.transfer
    public var interval: Duration?

    let site: VolumeSite
    /// The name of this host.
    let host: String
    let logger: Logger
    private var isClean = false

    /// Returns the leader's components for volumes.
    ///
    /// - Parameter client: An administrator's client that shows all namespaces as they are.
    public static func components(
        project: String, host: String, access: SiteAccess, client: any ResourceClient, logger: Logger
    ) -> [any Component] {
        let site = VolumeSite(project: project, access: access, client: client)
        return [VolumeController(site: site, host: host, logger: logger), VolumeReporter(site: site)]
    }

    private init(site: VolumeSite, host: String, logger: Logger) {
        self.site = site
        self.host = host
        self.logger = logger
    }

    public mutating func reconcile() async throws {
        interval = .seconds(5)
        guard let cluster = try await site.cluster() else { return }
        if !isClean { try await cleanUp() }
        guard let policy = cluster.currentBackup.volumes else {
            interval = .seconds(30)
            return try await site.updateGate()
        }
        let schedule = try await prepare(cluster)
        guard !cluster.isDeleting, schedule.nextRestore != nil || schedule.nextBackup != nil else { return }
        isClean = false
        let task = VolumeTask(
            site: site, cluster: cluster, policy: policy, schedule: schedule, host: host, logger: logger)
        if let restore = schedule.nextRestore {
            try await RestoreTask(task, restore).run()
        } else if let backup = schedule.nextBackup {
            try await BackupTask(task, first: backup).run()
        }
        try await cleanUp()
        interval = .seconds(1)
    }

    /// Creates and deletes VolumeBackups and VolumeRestores, and returns the schedule with them.
    private func prepare(_ cluster: EdgeCluster) async throws -> BackupSchedule {
        var schedule = try await site.schedule(of: cluster)
        if !schedule.missingBackups.isEmpty {
            _ = try await site.client.apply(TaskObjects.namespace, by: VolumeSite.manager, force: true)
            for backup in schedule.missingBackups { try await site.create(backup) }
            schedule = try await site.schedule(of: cluster)
        }
        if let id = try await site.awaitedClusterRestore(of: cluster) {
            for restore in RestoreGate.restores(ofClusterRestore: id, schedule.currentBackups)
            where !schedule.restores.contains(where: { $0.name == restore.name }) {
                try await site.create(restore)
            }
            schedule = try await site.schedule(of: cluster)
        }
        try await site.updateGate()
        for backup in schedule.unservedRequests {
            try await site.changeStatus(of: backup) {
                $0.handledRequest = backup.request
                $0.failure = "the claim has no volume, or spec.backup.volumes of the EdgeCluster does not select it"
            }
        }
        for key in schedule.obsolete { try await site.remove(key) }
        return schedule
    }

    private mutating func cleanUp() async throws {
        var isOwing = false
        for backup in try await site.client.list(VolumeBackup.self, namespace: VolumeBackup.namespace) {
            // A pod that cannot be reached must not stop the other volumes' tasks.
            do { try await site.resume(after: backup) } catch is StatusError { isOwing = true }
            if backup.progress != nil, backup.interruptedAt == nil {
                try await site.changeStatus(of: backup) { $0.progress = nil }
            }
        }
        try await site.removeTemporaryObjects()
        try await site.remove(TaskObjects.secret)
        isClean = !isOwing
    }
}

extension VolumeSite {
    /// Deletes the pods, claims and snapshots of tasks, with their storage, whatever the policy of its class.
    func removeTemporaryObjects() async throws {
        for kind in [Pod.groupKind, VolumeKind.claim, VolumeKind.snapshot] {
            for object in try await list(kind, selector: VolumeBackup.taskLabel) where !object.isDeleting {
                // A label that somebody has copied to their own object must not cost them its storage.
                let managers = object.json["metadata", "managedFields"]?.arrayValue ?? []
                guard managers.contains(where: { $0["manager"] == .string(Self.manager) }) else { continue }
                if kind == VolumeKind.claim, let volume = try await bound(object.key)?.volume {
                    try await patch(volume.key, ["spec": ["persistentVolumeReclaimPolicy": "Delete"]])
                }
                if let name = object.status["boundVolumeSnapshotContentName"]?.stringValue {
                    let content = ObjectKey(VolumeKind.snapshotContent, namespace: "", name: name)
                    if try await client.find(content)?.spec["volumeSnapshotRef", "uid"] == .string(object.uid) {
                        try await patch(content, ["spec": ["deletionPolicy": "Delete"]])
                    }
                }
                try await remove(object.key)
            }
        }
    }
}

import Components
import CorbelAPI
import ResourceClient
import SiteServices
import VolumeBackups

/// Writes `status.volumes` of the site's EdgeCluster, also while a backup takes hours or the cluster has no policy.
struct VolumeReporter: Component {
    let name = "volume report"
    let site: VolumeSite
    var interval: Duration?

    mutating func reconcile() async throws {
        interval = .seconds(5)
        guard var cluster = try await site.cluster() else { return }
        if cluster.currentBackup.volumes == nil { interval = .seconds(60) }
        // Before the restores are listed: the gate loses its annotation once all of them exist.
        let isListed = cluster.restoredFrom == nil ? false : try await site.awaitedClusterRestore(of: cluster) == nil
        var report = try await site.schedule(of: cluster).report
        if isListed { report.restoreID = cluster.restoredFrom?.id }
        guard report != cluster.volumeReport else { return }
        cluster.volumeReport = report
        do {
            _ = try await site.access.inProject(site.client).updateStatus(cluster, by: VolumeSite.manager)
        } catch let error as StatusError where error.reason == .conflict {
            interval = .seconds(1)
        }
    }
}

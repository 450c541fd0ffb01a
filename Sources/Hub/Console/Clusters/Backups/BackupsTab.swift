import APIMachinery
import CorbelAPI
import HTML
import Reports
import Revisions
import WebUI

/// The backup policy of a cluster and its EtcdSnapshots, newest first.
struct BackupsTab {
    private let cluster: EdgeCluster
    private let mayDelete: Bool
    private let mayRestore: Bool
    private let now: Timestamp

    static func page(_ context: PageContext) async throws -> any Page {
        let details = try await ClusterDetails(context)
        let (cluster, project) = (details.object, details.object.namespace)
        let snapshots = try await context.list(
            EtcdSnapshot.self, in: project, fields: "spec.clusterName=\(cluster.name)")
        let tab = BackupsTab(
            cluster: cluster, mayDelete: await context.may("delete", EtcdSnapshot.self, in: project),
            mayRestore: await context.may("create", ClusterRestore.self, in: project), now: context.now)
        let mayCreate = await context.may("create", EtcdSnapshot.self, in: project)
        let take = HTML.button("Take a snapshot", post: ConsolePath.cluster(cluster, page: "backups"), style: .primary)
        let edit = HTML.button("Edit", link: ConsolePath.cluster(cluster, page: "backups", "policy"), icon: .edit)
        let text = "The site takes snapshots on its schedule, before risky updates, and when you ask for one."
        let table = HTML.table(
            snapshots.newestFirst(of: cluster.name), query: context.query, id: { $0.name },
            empty: .emptyState("No snapshots yet", text, icon: .history), columns: tab.columns)
        return details.page {
            HTML.card("Policy", actions: details.mayEdit ? edit : HTML()) { tab.policy }
            VolumePages.card(of: cluster, now: context.now)
            HTML.card("Snapshots", actions: mayCreate ? take : HTML()) { table }
        }
    }

    private var policy: HTML {
        let policy = cluster.currentBackup
        let schedule = policy.interval.map { "Every \(HumanDuration.text($0)), keeping the newest \(policy.keep)" }
        let key = policy.recipient ?? "The hub's, in the Secret \(ObjectName.snapshotKey(cluster.name))"
        let drill = policy.drillInterval.map { "Every \(HumanDuration.text($0))" } ?? "Off"
        return HTML.facts {
            HTML.fact("Schedule", schedule ?? "Off")
            HTML.fact("Volumes", volumes)
            HTML.fact("Destination", policy.bucket?.url ?? "The hub")
            HTML.fact("Key", key)
            HTML.fact("Restore drill") { HTML([.value(drill), .detail(cluster.restoreDrillSentence(now: now))]) }
        }
    }

    private var volumes: String {
        guard let policy = cluster.currentBackup.volumes else { return "Not backed up" }
        let schedule = policy.interval.map { "Every \(HumanDuration.text($0))" } ?? "On request"
        return "\(schedule), keeping the newest \(policy.keep)"
    }

    private var columns: [TableColumn<EtcdSnapshot>] {
        [
            TableColumn("Snapshot") { HTML([.value($0.name), .detail($0.reason ?? $0.trigger.rawValue)]) },
            TableColumn("State") { HTML([Self.badge(of: $0), .detail($0.whereabouts)]) },
            TableColumn("Taken") { HTML.ago($0.completedAt, now: now) },
            TableColumn("Kubernetes") { HTML.value($0.kubernetesVersion) },
            TableColumn("Size", isTrailing: true) { HTML.value($0.bytes.map(ByteCount.text)) },
            TableColumn("Actions", isTrailing: true) { actions(for: $0) },
        ]
    }

    private static func badge(of snapshot: EtcdSnapshot) -> HTML {
        if snapshot.isDeleting { return .badge("Deleting", .neutral) }
        if snapshot.phase == .lost { return .badge("Lost", .warning) }
        if snapshot.failure != nil { return .badge("Failing", .warning) }
        return .badge(snapshot.phase.rawValue, snapshot.isRestorable ? .success : .progress)
    }

    private func actions(for snapshot: EtcdSnapshot) -> HTML {
        guard !snapshot.isDeleting else { return HTML() }
        let path = ConsolePath.cluster(cluster, page: "backups", snapshot.name)
        let restore = ConsolePath.cluster(cluster, page: "restore") + "?snapshot=\(snapshot.name)"
        return HTML.row {
            if mayRestore, [.taken, .stored].contains(snapshot.phase) {
                HTML.button("Restore", link: restore, style: .small)
            }
            if snapshot.isRestorable, snapshot.bucket == nil {
                HTML.button("Download", link: path + "/download", style: .small)
            }
            if mayDelete { HTML.button("Delete", link: path + "/delete", style: .small) }
        }
    }
}

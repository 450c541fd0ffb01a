import CorbelAPI
import HTML
import WebUI

/// The progress of a restore.
enum RestorePage {
    private static let steps: [(phase: ClusterRestore.Phase, title: String)] = [
        (.preparing, "Test the snapshot"), (.resetting, "Reset the hosts"), (.provisioning, "Start the cluster"),
    ]

    static func page(_ context: PageContext) async throws -> any Page {
        let (cluster, restore) = (try await context.read(EdgeCluster.self), try await read(context))
        let mayDelete = await context.may("delete", ClusterRestore.self, in: restore.namespace, name: restore.name)
        var page = BasicPage("Restore of \(cluster.name)", section: .fleet, breadcrumbs: [PageLink(to: cluster)]) {
            outcome(of: restore)
            facts(of: restore, now: context.now)
            WaitList(waits: restore.waits + (restore.isUnderWay ? cluster.waits : []), now: context.now).section
        }
        if mayDelete, restore.phase == .preparing {
            page.actions = HTML.button("Cancel the restore", post: ConsolePath.restore(restore) + "/cancel")
        }
        page.isLive = true
        return page
    }

    static func cancel(_ context: PageContext) async throws -> Outcome {
        let (cluster, restore) = (try await context.read(EdgeCluster.self), try await read(context))
        _ = try await Write.delete(restore.key).perform(with: context.client)
        return .redirect(ConsolePath.cluster(cluster, page: "backups"), notice: "The restore is cancelled.")
    }

    /// Returns the notice with which a cluster's tabs link to its unfinished restore.
    static func notice(of restore: ClusterRestore) -> HTML {
        HTML.notice("The cluster is being restored from `\(restore.snapshotName)`.") {
            HTML.link(ConsolePath.restore(restore), "Show the progress")
        }
    }

    private static func read(_ context: PageContext) async throws -> ClusterRestore {
        try await context.read(
            ClusterRestore.self, in: context.parameter("project"), name: context.parameter("restore"))
    }

    private static func outcome(of restore: ClusterRestore) -> HTML {
        if restore.phase == .failed { return HTML.notice(restore.message, .danger, title: "The restore has failed") }
        guard let current = steps.firstIndex(where: { $0.phase == restore.phase }) else {
            return HTML.notice("The cluster is restored.", .success)
        }
        let states = steps.indices.map { $0 < current ? StepState.done : $0 == current ? .current : .upcoming }
        return HTML.steps(isInline: true) {
            for index in steps.indices { HTML.step(steps[index].title, states[index]) }
        }
    }

    private static func facts(of restore: ClusterRestore, now: Timestamp) -> HTML {
        HTML.card {
            HTML.facts {
                HTML.fact("Snapshot", restore.snapshotName)
                HTML.fact("First host", restore.hostName)
                HTML.fact("Lost hosts", restore.lostHosts.joined(separator: ", "))
                HTML.fact("Started") { HTML.ago(restore.creationTimestamp, now: now) }
            }
        }
    }
}

extension ConsolePath {
    static func restore(_ restore: ClusterRestore) -> String {
        of(["clusters", restore.namespace, restore.clusterName, "restores", restore.name])
    }
}

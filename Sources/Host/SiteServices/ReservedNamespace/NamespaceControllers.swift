import Components
import ControlLoop
import ControllerRuntime
import CorbelAPI
import Effects
import HubSync
import ResourceClient

/// Tells the leader of a site of 0.1.0 when to migrate, and reports why the last attempt has failed.
struct MigrationTrigger: Component {
    let name = "namespace migration"
    let interval: Duration? = .seconds(10)
    /// Each attempt interrupts the reconcilers.
    private static let retryDelay = Duration.seconds(300)

    let migrator: NamespaceMigrator
    let time: any TimeSource
    let failure: (error: any Error, uptime: Duration)?
    let due: Signal

    func reconcile() async throws {
        let site = migrator.site
        // The response to the switch may have been lost.
        if try await site.usesReservedNamespace() { return due.send() }
        if let failure, time.uptime - failure.uptime < Self.retryDelay { throw failure.error }
        guard let cluster = try await site.list(EdgeCluster.self, namespace: migrator.project).first else { return }
        let objects = try await site.objects(of: NamespaceMigration.inputs, ListOptions(namespace: migrator.project))
        guard NamespaceMigration.isDue(cluster, in: Snapshot(objects)) else { return }
        // kube-apiserver refuses the first lists of a custom kind with 429, until it has filled its cache.
        let reserved = ListOptions(namespace: ReservedNamespace.name)
        for kind in NamespaceMigration.kinds { _ = try? await site.list(kind, reserved) }
        _ = try await site.objects(of: NamespaceMigration.kinds, reserved)
        due.send()
    }
}

/// Protects the reserved namespace, completes a migration, and keeps the `OutdatedAgentCopies`, on the site's leader.
struct ReservedNamespaceController: Component {
    let name = "reserved namespace"
    var interval: Duration? { .seconds(mayHaveCopies ? 2 : 10) }

    let migrator: NamespaceMigrator
    var isClean = false
    var mayHaveCopies = true

    mutating func reconcile() async throws {
        let site = migrator.site
        guard let cluster = try await site.list(EdgeCluster.self, namespace: ReservedNamespace.name).first else {
            return
        }
        if !isClean {
            try await migrator.protect()
            try await migrator.removeOriginals(of: cluster.name)
            isClean = true
        }
        let needsCopies = !OutdatedAgentCopies.hosts(of: cluster).isEmpty
        guard needsCopies || mayHaveCopies else { return }
        mayHaveCopies = true
        var labelled = ListOptions(namespace: migrator.project)
        labelled.labelSelector = OutdatedAgentCopies.label
        let kinds = OutdatedAgentCopies.kinds
        let originals = try await site.objects(of: kinds, ListOptions(namespace: ReservedNamespace.name))
        let copies = try await site.objects(of: kinds, labelled)
        for mutation in OutdatedAgentCopies(of: cluster, originals: Snapshot(originals), copies: copies).mutations {
            try await MutationWriter(client: site, manager: "corbel-agent").write(mutation)
        }
        mayHaveCopies = needsCopies
    }
}

import APIMachinery
import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Planning
import RegistryClient
import Reports
import ResourceClient
import Revisions
import Snapshots

/// `corbel snapshot`: the EtcdSnapshots of clusters.
struct SnapshotCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot", abstract: "Take, list, download and delete snapshots of a cluster's etcd.",
        discussion: """
            A site also takes snapshots by itself: on the schedule in the cluster's spec.backup, and before risky \
            updates. `corbel cluster restore` brings a cluster back from one.

              corbel snapshot create site --name before-migration
              corbel snapshot list site
              corbel snapshot download site.before-migration
              corbel snapshot delete site.before-migration
            """,
        subcommands: [Create.self, List.self, Download.self, Remove.self])

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Take a snapshot, and wait until it is copied off its host.",
            discussion: """
                The snapshot is kept until you delete it.

                  corbel snapshot create site
                  corbel snapshot create site --name before-migration --reason "ticket 4711"
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Option(help: "What follows the cluster's name and a dot in the snapshot's name. (default: the time)")
        var name: String?

        @Option(help: "Why the snapshot is taken.")
        var reason: String?

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let (client, namespace) = (connection.client, connection.namespace)
                guard let found = try await client.find(EdgeCluster.self, namespace: namespace, name: cluster) else {
                    throw UserFacingError.noCluster(cluster, in: namespace)
                }
                let request = EtcdSnapshot(requestedOf: found, name: name, reason: reason, now: context.time.now)
                let created = try await client.create(request, by: ObjectApplier.fieldManager)
                if !found.isAtSite || found.isSiteUnreachable {
                    context.progress.event("the snapshot is taken once the site of \(cluster) runs and is reachable")
                }
                if waiting.doesNotWait {
                    context.report("requested", created, options.output)
                } else {
                    context.report("stored", try await wait(for: created.key, client, context), options.output)
                }
                return 0
            }
        }

        private func wait(
            for key: ObjectKey, _ client: KubeClient, _ context: CommandContext
        ) async throws -> EtcdSnapshot {
            let waiter = ObjectWaiter(
                client: client, time: context.time, progress: context.progress, timeout: waiting.limit,
                awaited: "been stored")
            return try await waiter.wait(for: key) { object -> EtcdSnapshot? in
                guard let object, !object.isDeleting else { throw UserFacingError("\(key.name) was deleted") }
                let snapshot = EtcdSnapshot(object)
                context.progress.event("\(key.name): \(snapshot.whereabouts)")
                return snapshot.phase == .stored ? snapshot : nil
            }
        }
    }

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List snapshots, the newest first.", discussion: "  corbel snapshot list site")

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The cluster. (default: all clusters of the project)", completion: .clusters)
        var cluster: String?

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                var selection = ListOptions(namespace: connection.namespace)
                if let cluster { selection.fieldSelector = "spec.clusterName=\(cluster)" }
                let snapshots = try await connection.client.list(EtcdSnapshot.groupKind, selection).items
                    .map { EtcdSnapshot($0) }.sorted { $0.time > $1.time }
                // A misspelt name must not look like a cluster without snapshots.
                if let cluster, snapshots.isEmpty {
                    _ = try await connection.client.get(EdgeCluster.key(namespace: connection.namespace, name: cluster))
                }
                let header = ["Name", "Trigger", "Phase", "Age", "Size", "Kubernetes", "Location"]
                context.show(snapshots, options.output, header) { row(of: $0, now: context.time.now) }
                return 0
            }
        }

        private func row(of snapshot: EtcdSnapshot, now: Timestamp) -> [String] {
            [
                snapshot.name, snapshot.trigger.rawValue, snapshot.phase.rawValue,
                HumanDuration.text(max(now - snapshot.time, .zero)), snapshot.bytes.map(ByteCount.text) ?? "",
                snapshot.kubernetesVersion ?? "", snapshot.whereabouts,
            ]
        }
    }

    struct Download: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Download the encrypted archive of a snapshot, and verify it.",
            discussion: """
                An interrupted download resumes. For a snapshot in a bucket, you need to be able to read the \
                bucket's Secret, and to reach the bucket.

                  corbel snapshot download site.before-migration --to site.tar.gz.age
                  age --decrypt --identity key.txt site.tar.gz.age | tar xz
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The snapshot.")
        var name: String

        @Option(
            name: .customLong("to"),
            help: ArgumentHelp("The file to write. (default: NAME.tar.gz.age)", valueName: "file"),
            completion: .file())
        var file: String?

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let key = EtcdSnapshot.key(namespace: connection.namespace, name: name)
                let snapshot = EtcdSnapshot(try await connection.client.get(key))
                let (path, size) = (context.absolute(file ?? snapshot.fileName), ByteCount.text(snapshot.bytes ?? 0))
                try await connection.snapshotSource(time: context.time).download(
                    snapshot, to: path, files: context.files
                ) {
                    context.progress.status("… \(key.name): \(ByteCount.text($0)) of \(size)")
                }
                context.progress.end()
                let json: JSONValue = ["path": .string(path), "snapshot": snapshot.withoutManagedFields]
                context.terminal.writeResult(options.output.render(json, text: "wrote \(path), \(size)\n"))
                return 0
            }
        }
    }

    struct Remove: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a snapshot with its copies.",
            discussion: """
                The deletion is complete when the site has removed its copies.

                  corbel snapshot delete site.before-migration
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(help: "The snapshot.")
        var name: String

        @Flag(help: "Do not ask for confirmation.")
        var yes = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let object = try await connection.client.get(
                    EtcdSnapshot.key(namespace: connection.namespace, name: name))
                if !yes {
                    try await context.confirmDeletion(
                        of: object, "snapshot", consequence: EtcdSnapshot.deletionConsequence)
                }
                try await context.delete(object, connection.client, waiting)
                context.reportDeletion(of: object.key, EtcdSnapshot.definition, waiting, options.output)
                return 0
            }
        }
    }
}

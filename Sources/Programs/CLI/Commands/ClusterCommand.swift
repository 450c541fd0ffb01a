import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Operations
import PKI
import Reports
import ResourceClient
import Snapshots

/// `corbel cluster`.
struct ClusterCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster", abstract: "Create, change, inspect and recover clusters.",
        discussion: """
              corbel cluster create shop-1 --hosts a,b,c --endpoint 192.0.2.10 \\
                --set loadBalancerAddresses=192.0.2.20-192.0.2.29
              corbel cluster list
            """,
        subcommands: [
            Create.self, List.self, Upgrade.self, DeleteCluster.self, AddHost.self, RemoveHost.self, ReplaceHost.self,
            AddProfile.self,
            RemoveProfile.self, SiteKubeconfig.self, ClusterHistory.self, Check.self,
            SupportBundleCommand.self, Export.self, RestoreCluster.self, Move.self, RotateCA.self, Shutdown.self,
            ForceDetachCommand.self, Definition.self,
        ])

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List clusters with their phase and health.", discussion: "  corbel cluster list -o wide")

        @OptionGroup var options: ListingOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.list(EdgeCluster.groupKind, "clusters", options)
        }
    }

    /// `corbel cluster delete`.
    struct DeleteCluster: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a cluster, and wait until its hosts are reset and free.",
            discussion: "  corbel cluster delete shop-1")

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Flag(help: "Do not ask for confirmation.")
        var yes = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await Delete.run(EdgeCluster.definition.plural, cluster, isConfirmed: yes, options, waiting, context)
        }
    }

    /// `corbel cluster restore`.
    struct RestoreCluster: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore",
            abstract: "Bring a cluster back from a snapshot of its etcd, on the same hosts or on others.",
            discussion: """
                The command shows a plan and asks for confirmation. One host then tests the \
                snapshot; until that has succeeded, `corbel delete clusterrestore NAME` cancels the restore. After \
                that, all hosts are reset, and the cluster starts again with the objects, the CA and the revision of \
                the snapshot. Volumes keep their current data, unless --overwrite-volumes restores them too.

                The restore continues without the command. To follow it again, or to declare further hosts lost, \
                repeat the command while the restore is unfinished.

                If the hub does not have the cluster, the command first creates it from the snapshot. For that, you \
                have to be an administrator, and the hub needs the cluster's profiles, packs and images.

                  corbel cluster restore site --dry-run
                  corbel cluster restore site --snapshot site.before-migration
                  corbel cluster restore site --lost host-2,host-3
                  corbel cluster restore site --replace host-1=new-1 --key snapshots.key
                  corbel cluster restore site --overwrite-volumes site
                  corbel cluster restore site --from https://s3.example.com/b --key site.key
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(help: ArgumentHelp("The cluster.", valueName: "cluster"), completion: .clusters)
        var name: String

        @Option(help: ArgumentHelp("The snapshot. (default: the newest)", valueName: "name"))
        var snapshot: String?

        @Option(
            help: ArgumentHelp(
                "An archive that the hub does not have, or the URL in the cluster's spec.backup.s3. A bucket is read "
                    + "with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and AWS_CA_BUNDLE from the "
                    + "environment.", valueName: "file|url"), completion: .file())
        var from: String?

        @Option(
            help: ArgumentHelp("The snapshot's private key, if the hub does not have it.", valueName: "file"),
            completion: .file())
        var key: String?

        @Option(
            help: ArgumentHelp(
                "Hosts not to wait for. They stay in their pools, and join again if they return.",
                valueName: "host,..."))
        var lost: [String] = []

        @Option(help: ArgumentHelp("Lost hosts, and the free hosts that take their places.", valueName: "old=new,..."))
        var replace: [String] = []

        @Option(
            help: ArgumentHelp(
                "Also give each volume the data of its newest backup. The cluster's name confirms that.",
                valueName: "cluster"))
        var overwriteVolumes: String?

        @Flag(help: "Only show the plan.")
        var dryRun = false

        @Flag(help: "Restore without asking for confirmation. Required without a terminal.")
        var yes = false

        func validate() throws { _ = try choices() }

        private func choices() throws -> RestoreOptions {
            func items(_ values: [String]) -> [String] { values.flatMap { $0.split(separator: ",") }.map(String.init) }
            var choices = RestoreOptions(snapshot: snapshot, lostHosts: items(lost))
            if let overwriteVolumes, overwriteVolumes != name {
                throw ValidationError("--overwrite-volumes \(overwriteVolumes): must be the cluster's name, \(name)")
            }
            choices.restoresVolumes = overwriteVolumes != nil
            for item in items(replace) {
                let pair = item.split(separator: "=").map(String.init)
                guard pair.count == 2, choices.replacements[pair[0]] == nil,
                    !choices.replacements.values.contains(pair[1])
                else { throw ValidationError("--replace \(item): must be OLD=NEW, and name each host only once") }
                choices.replacements[pair[0]] = pair[1]
            }
            return choices
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let ownKey = try await identity(context)
            try await context.connected(options) { connection in
                let (client, namespace) = (connection.client, connection.namespace)
                var (choices, identity, isConfirmed) = (try choices(), ownKey, false)
                let finder = ArchiveFinder(cluster: name, connection: connection, context: context)
                if let archives = try await finder.archivesToImport(from: from) {
                    let key = try await finder.identity(ownKey)
                    let plan = try await finder.importer.plan(choices, from: archives, identity: key)
                    if dryRun { return context.terminal.writeResult(options.output.render(plan.json, text: plan.text)) }
                    try await confirm(plan.text, context)
                    try await finder.importer.run(plan)
                    (choices.snapshot, identity, isConfirmed) = (
                        plan.snapshot.name, key.secretText, plan.definesCluster
                    )
                    if plan.definesCluster { choices.lostHosts.removeAll { !plan.hostNames.contains($0) } }
                }
                let cluster = EdgeCluster(try await client.get(EdgeCluster.key(namespace: namespace, name: name)))
                let plan = try await RestorePlan.read(choices, for: cluster, with: client, now: context.time.now)
                if dryRun { return context.terminal.writeResult(options.output.render(plan.json, text: plan.text)) }
                if !isConfirmed { try await confirm(plan.text, context) }
                var restore = try await plan.start(identity: identity, with: client)
                if !waiting.doesNotWait { restore = try await wait(for: restore, client, context) }
                if restore.phase == .completed, restore.restoresVolumes {
                    try await waitForVolumes(of: restore, client, context)
                }
                let text =
                    restore.phase == .completed
                    ? "restored \(name) from \(restore.snapshotName)\n"
                    : "started the restore \(restore.name)\n    corbel explain \(name) -n \(namespace)\n"
                context.terminal.writeResult(options.output.render(restore.withoutManagedFields, text: text))
            }
            return 0
        }

        private func identity(_ context: CommandContext) async throws -> String? {
            guard let key else { return nil }
            let bytes = try await context.files.read(context.absolute(key), limit: 64 << 10)
            guard let identity = RestorePlan.identity(in: String(repairing: bytes)) else {
                throw UserFacingError(
                    "--key \(key): the file has no line that starts with AGE-SECRET-KEY-1",
                    hint: "pass the unencrypted file that `age-keygen` has written")
            }
            return identity
        }

        private func confirm(_ plan: String, _ context: CommandContext) async throws {
            for line in plan.split(separator: "\n") { context.progress.event(String(line)) }
            guard !yes else { return }
            // Somebody who sends the plan to a file or a pager does not expect the cluster to be reset.
            guard context.terminal.isInteractive else {
                throw UserFacingError(
                    "\(name) was not restored: there is no terminal on which to ask for confirmation",
                    hint: "pass --yes to restore it, or --dry-run for the plan alone")
            }
            guard try await context.confirm("Restore \(name)?") else {
                throw UserFacingError("\(name) was not restored; nothing was changed")
            }
        }

        private func waitForVolumes(
            of restore: ClusterRestore, _ client: KubeClient, _ context: CommandContext
        ) async throws {
            let waiter = ObjectWaiter(
                client: client, time: context.time, progress: context.progress, timeout: waiting.limit,
                awaited: "restored its volumes")
            let key = EdgeCluster.key(namespace: restore.namespace, name: name)
            let report = try await waiter.wait(for: key) { object -> VolumeReport? in
                guard let report = object.map({ EdgeCluster($0).volumeReport }), report.restoreID == restore.uid else {
                    return nil
                }
                let steps = report.claims.compactMap { claim in claim.restore.map { "\(claim.name): \($0)" } }
                for step in steps { context.progress.event(step) }
                return steps.isEmpty ? report : nil
            }
            for claim in report.claims where claim.backedUpAt == nil {
                context.progress.event("warning: the volume \(claim.name) has no backup, and was left as it is")
            }
        }

        private func wait(
            for started: ClusterRestore, _ client: KubeClient, _ context: CommandContext
        ) async throws -> ClusterRestore {
            let waiter = ObjectWaiter(
                client: client, time: context.time, progress: context.progress, timeout: waiting.limit,
                awaited: "completed")
            return try await waiter.wait(for: started.key) { object in
                guard let object else { throw UserFacingError("the restore \(started.name) was cancelled") }
                let restore = ClusterRestore(object)
                for wait in restore.waits { context.progress.event("\(restore.phase.rawValue): \(wait.message)") }
                guard restore.phase != .failed else {
                    throw UserFacingError(
                        "the restore has failed: \(restore.message)",
                        hint: "run `corbel explain \(started.clusterName) -n \(started.namespace)` to see the "
                            + "cluster's state; after a bad snapshot or key, repeat the command with another one")
                }
                return restore.isFinal ? restore : nil
            }
        }
    }
}

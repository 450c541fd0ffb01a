import APIMachinery
import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Operations
import Planning
import Reports
import ResourceClient
import Revisions

/// `corbel volume`: the backups of a cluster's PersistentVolumeClaims.
struct VolumeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "volume", abstract: "List, back up and restore the volumes of a cluster.",
        discussion: """
            A site copies its volumes to its bucket by itself, if the cluster has spec.backup.volumes. A volume is \
            named by its PersistentVolumeClaim, as NAMESPACE/NAME.

              corbel volume list site
              corbel volume backup site shop/data
              corbel volume restore site shop/data --overwrite data
            """,
        subcommands: [List.self, Backup.self, Restore.self])

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List a cluster's volumes with their newest backups, or all backups of one volume.",
            discussion: """
                  corbel volume list site
                  corbel volume list site shop/data
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Argument(help: ArgumentHelp("The claim whose backups are listed.", valueName: "namespace/name"))
        var claim: ClaimArgument?

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let (found, site) = try await connection.site(of: cluster)
                func age(_ time: Timestamp?) -> String {
                    time.map { HumanDuration.text(max(context.time.now - $0, .zero)) } ?? "none"
                }
                if let claim {
                    let backup = try await claim.backup(at: site)
                    let rows = backup.points.map {
                        [$0.id, age($0.time), $0.consistency.rawValue, ByteCount.text(Int64($0.bytes))]
                    }
                    let table = TextTable(["Backup", "Age", "Consistency", "Size"], rows)
                    return context.terminal.writeResult(
                        options.output.render(backup.withoutManagedFields, text: table.text))
                }
                let report = found.volumeReport
                let rows = report.claims.map {
                    [$0.name, age($0.backedUpAt), $0.consistency?.rawValue ?? "", $0.restore ?? $0.failure ?? ""]
                }
                let table = TextTable(["Claim", "Newest backup", "Consistency", "Message"], rows)
                context.terminal.writeResult(options.output.render(report.json, text: table.text))
                if report.total > rows.count { context.progress.event("there are \(report.total - rows.count) more") }
                if found.isSiteUnreachable {
                    context.progress.event("the site is unreachable; this is its last report")
                }
                if found.currentBackup.volumes == nil {
                    context.progress.event("no volume is backed up, because spec.backup.volumes is not in effect")
                }
            }
            return 0
        }
    }

    struct Backup: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Back up a volume now, with the other volumes of its pod.",
            discussion: "  corbel volume backup site shop/data")

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Argument(help: ArgumentHelp("The claim.", valueName: "namespace/name"))
        var claim: ClaimArgument

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let site = try await connection.site(of: cluster, needsPolicy: true).client
                let (key, request) = (try await claim.backup(at: site).key, "\(context.time.now.microseconds)")
                let patch = VolumeBackup.mergePatch { $0.request = request }
                var backup = VolumeBackup(try await site.amend(key, by: ObjectApplier.fieldManager) { _ in patch })
                guard !waiting.doesNotWait else { return context.report("requested", backup, options.output) }
                backup = try await context.poll(key, at: site, waiting) { (backup: VolumeBackup) in
                    backup.handledRequest == backup.request ? nil : backup.progress ?? "waiting for its turn"
                }
                if let failure = backup.failure { throw UserFacingError("the backup of \(claim) failed: \(failure)") }
                let point = backup.points.first ?? VolumeBackup.Point()
                let text = "backed up \(claim) as \(point.id) (\(point.consistency.rawValue))\n"
                context.terminal.writeResult(options.output.render(point.json, text: text))
            }
            return 0
        }
    }

    struct Restore: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Restore a volume, or all disks of a virtual machine, from a backup.",
            discussion: """
                The pods that use the volume are stopped until its data is back. A claim or a VirtualMachine that \
                was deleted is created again, and so is a local volume whose host has left the cluster. The restore \
                continues without the command.

                  corbel volume restore site shop/data --dry-run
                  corbel volume restore site shop/data --overwrite data
                  corbel volume restore site shop/data --backup 4f0c2a91 --to data-monday
                  corbel volume restore site shop/till --vm --overwrite till
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var cluster: String

        @Argument(help: ArgumentHelp("The claim, or with --vm the VirtualMachine.", valueName: "namespace/name"))
        var subject: ClaimArgument

        @Flag(name: .customLong("vm"), help: "Restore a virtual machine.")
        var isVirtualMachine = false

        @Option(help: ArgumentHelp("The backup. (default: the newest)", valueName: "id"))
        var backup: String?

        @Option(
            name: .customLong("to"),
            help: ArgumentHelp("Another claim of the namespace, for the data.", valueName: "name"))
        var target: String?

        @Option(help: ArgumentHelp("The host for a local volume that has to be created.", valueName: "name"))
        var host: String?

        @Option(help: ArgumentHelp("Confirms that this claim or machine loses its current data.", valueName: "name"))
        var overwrite: String?

        @Flag(help: "Only show the plan.")
        var dryRun = false

        func validate() throws {
            if let target, ClaimArgument(argument: "\(subject.namespace)/\(target)") == nil {
                throw ValidationError("--to: \"\(target)\" may have only lower-case letters, digits, '-' and '.'")
            }
            if let overwrite, overwrite != target ?? subject.name {
                throw ValidationError(
                    "--overwrite: \"\(overwrite)\" is not what is restored; pass --overwrite \(target ?? subject.name)")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let site = try await connection.site(of: cluster, needsPolicy: true).client
                let plan = try await plan(at: site, connection, now: context.time.now)
                if dryRun {
                    return context.terminal.writeResult(options.output.render(plan.restore.json, text: plan.text))
                }
                for line in plan.consequences { context.progress.event(line) }
                if let name = plan.confirmation, overwrite != name {
                    throw UserFacingError(
                        "nothing was restored: the current data of \(name) would be lost",
                        hint: "pass --overwrite \(name) to confirm that"
                            + (isVirtualMachine ? "" : ", or --to NEW-CLAIM"))
                }
                var restore = try await site.create(plan.restore, by: ObjectApplier.fieldManager)
                guard !waiting.doesNotWait else { return context.report("created", restore, options.output) }
                context.progress.event("the site restores it as the VolumeRestore \(restore.name)")
                restore = try await context.poll(restore.key, at: site, waiting) { (restore: VolumeRestore) in
                    restore.isFinal ? nil : restore.message.isEmpty ? "waiting for its turn" : restore.message
                }
                guard restore.phase == .completed else {
                    throw UserFacingError("nothing was restored: \(restore.message)")
                }
                let text = "restored \(restore.claims.joined(separator: ", "))\n"
                context.terminal.writeResult(options.output.render(restore.withoutManagedFields, text: text))
            }
            return 0
        }

        private func plan(
            at site: KubeClient, _ connection: Connection, now: Timestamp
        ) async throws -> VolumeRestorePlan {
            var choices = VolumeRestorePlan.Options(subject: subject.description)
            choices.isVirtualMachine = isVirtualMachine
            choices.backup = backup
            choices.target = target
            choices.host = host
            let kind = ObjectKey(WorkloadKind.claim.groupKind, namespace: subject.namespace, name: "")
            return try VolumeRestorePlan(
                choices, backups: try await site.list(VolumeBackup.self, namespace: VolumeBackup.namespace),
                claims: Set(try await site.objects(kind, labelSelector: "").map(\.name)), now: now)
        }
    }
}

/// An object of a site's namespace, as `NAMESPACE/NAME`.
struct ClaimArgument: ExpressibleByArgument, CustomStringConvertible, Sendable {
    let namespace: String
    let name: String

    init?(argument: String) {
        guard let match = argument.wholeMatch(of: /([a-z0-9-]+)\/([a-z0-9.-]+)/) else { return nil }
        namespace = String(match.1)
        name = String(match.2)
    }

    var description: String { "\(namespace)/\(name)" }

    fileprivate func backup(at site: KubeClient) async throws -> VolumeBackup {
        guard let backup = try await site.find(VolumeBackup(claim: name, in: namespace).key) else {
            throw UserFacingError(
                "there is no claim \(self) that is backed up",
                hint: "`corbel volume list CLUSTER` names the claims; spec.backup.volumes selects among the bound ones")
        }
        return VolumeBackup(backup)
    }
}

extension Connection {
    /// Returns a cluster, and a client of its site through the hub's gateway.
    fileprivate func site(
        of name: String, needsPolicy: Bool = false
    ) async throws -> (cluster: EdgeCluster, client: KubeClient) {
        guard let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: name) else {
            throw UserFacingError.noCluster(name, in: namespace)
        }
        guard !needsPolicy || cluster.currentBackup.volumes != nil else {
            throw UserFacingError(
                "\(name) does not back up volumes", hint: "set spec.backup.volumes, and approve the update")
        }
        let base = (server.hasSuffix("/") ? String(server.dropLast()) : server) + GatewayPath.api(of: cluster.key)
        return (cluster, KubeClient(server: base, httpClient: httpClient, registry: .site, discoversKinds: true))
    }
}

extension CommandContext {
    /// Shows an object's steps until `step` returns `nil`. The gateway has no watches.
    fileprivate func poll<Kind: TypedResource>(
        _ key: ObjectKey, at site: KubeClient, _ waiting: WaitOptions, step: (Kind) -> String?
    ) async throws -> Kind {
        let start = time.uptime
        defer { progress.end() }
        while time.uptime - start < waiting.limit {
            do {
                let object = Kind(json: try await site.get(key).json)
                guard let text = step(object) else { return object }
                progress.status("… \(text)")
            } catch let error as StatusError where error.isTransient {
                progress.event("the site is unavailable; retrying: \(error.message)")
            }
            try await time.sleep(for: .seconds(2))
        }
        throw UserFacingError("timed out waiting for \(key.name)", hint: "the site continues; run `corbel volume list`")
    }
}

import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Planning
import Reports
import ResourceClient

/// `corbel approve`.
struct Approve: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Approve an update, or the updates of many clusters in waves, and wait for completion.",
        discussion: """
            On a terminal, the command shows the plan and asks for confirmation. With --yes, or without a terminal, \
            it approves immediately. To see an update without approving it, run `corbel rollout status site --no-wait`.

            An approval covers exactly one revision: if the spec changes again, the new update requires its own \
            approval. If the plan includes downtime, you must also pass --downtime.

            If the cluster has maintenance windows, updates take hosts down only during them, and the command returns \
            when the update waits for the next window. To start an urgent update now, pass --outside-windows.

            An update waits while a system pod, such as kube-proxy, CoreDNS or the pod network, is not ready. If only \
            the update can fix that pod, approve it again with --ignore-system-pods.

            While Kubernetes is down at a site, no update runs there. If this one corrects the cause, pass --repair: \
            the hub then updates the control-plane hosts itself, one at a time and without a drain, until the site \
            can take over.

            With --waves, the command approves the updates of all clusters that you name or select, and skips those \
            with an unsafe forecast. The next wave starts when all earlier clusters have completed their updates and \
            have been healthy for the soak time. A failure stops the rollout. --timeout applies to each wave, \
            including its wait for maintenance windows, but not the soak time. To continue an interrupted rollout, \
            repeat the command.

              corbel approve site
              corbel approve site --yes
              corbel approve site-1-2-0123456789 --downtime
              corbel approve --selector region=north --waves 1,10,100% --soak 30m
            """)

    @OptionGroup var options: GlobalOptions
    @OptionGroup var waiting: WaitOptions

    @Argument(
        help: """
            The update, the cluster whose update is waiting for approval, KIND/NAME or KIND NAME. With --waves, the \
            clusters in the order in which to update them.
            """,
        transform: { try ObjectArgument.clusterOrUpdate($0) })
    var names: [String] = []

    @Flag(help: "Also approve the downtime in the plan.")
    var downtime = false

    @Flag(help: "Also let the update take hosts down outside the cluster's maintenance windows.")
    var outsideWindows = false

    @Flag(help: "Also let the update continue while system pods are not ready.")
    var ignoreSystemPods = false

    @Flag(help: "Also run the update while Kubernetes is down. Implies --downtime and --outside-windows.")
    var repair = false

    @Flag(help: "Approve without asking for confirmation.")
    var yes = false

    @Option(
        help: ArgumentHelp(
            "Approve in waves: the cumulative number of clusters after each wave, such as 1,10,100%.",
            valueName: "counts"),
        transform: { text in
            guard let waves = RolloutWaves(text) else {
                throw ValidationError("must be increasing numbers or percentages of clusters, such as 1,10,100%")
            }
            return waves
        })
    var waves: RolloutWaves?

    @Option(
        help: ArgumentHelp(
            "With --waves, how long clusters must be healthy before the next wave. (default: 30m)",
            valueName: "duration"),
        transform: { try DurationArgument($0) })
    var soak: DurationArgument?

    @Option(
        name: [.customShort("l"), .long], help: "With --waves, only clusters with these labels, such as region=north.")
    var selector: String?

    @Flag(help: "With --waves, all clusters in the namespace.")
    var all = false

    @Flag(name: [.customShort("A"), .long], help: "With --waves, the clusters in all namespaces.")
    var allNamespaces = false

    mutating func validate() throws {
        guard selector != "" else { throw ValidationError("--selector: must not be empty") }
        guard selector == nil || !all else { throw ValidationError("--selector and --all: cannot be combined") }
        let selects = selector != nil || all || allNamespaces
        guard waves != nil else {
            guard soak == nil, !selects else {
                throw ValidationError("--soak, --selector, --all and --all-namespaces: require --waves")
            }
            // Only --waves takes several names, so two words are a kind and a name.
            if names.count == 2, let name = try? ObjectArgument.clusterOrUpdate(names.joined(separator: "/")) {
                names = [name]
            }
            guard names.count == 1 else {
                throw ValidationError("name one update or cluster, or approve several with --waves, such as 1,100%")
            }
            return
        }
        guard !repair else { throw ValidationError("--repair and --waves: cannot be combined; repair one cluster") }
        guard names.isEmpty || !selects else {
            throw ValidationError("--selector, --all and --all-namespaces: cannot be combined with names")
        }
        // Otherwise an unset shell variable would select all clusters.
        guard !names.isEmpty || selects else {
            throw ValidationError("name the clusters, or select them with --selector, --all or --all-namespaces")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            if let waves {
                return try await FleetApproval(
                    command: self, waves: waves, context: context, connection: connection
                ).run()
            }
            return try await approve(names[0], connection, context)
        }
    }

    private func approve(_ name: String, _ connection: Connection, _ context: CommandContext) async throws -> Int32 {
        let selection = UpdateSelection(client: connection.client, namespace: connection.namespace)
        let update = try await selection.find(name) { $0.phase == .pendingApproval }
        try Approval.check(update)
        var preflight = UpdatePreflight(
            client: connection.client, images: connection.images, cluster: update.clusterName)
        let findings = try await preflight.check(update, now: context.time.now)
        let preview = ApprovalPreview(update: update, preflight: findings, ignoresWindows: outsideWindows || repair)
        for line in preview.lines { context.progress.event(line) }
        var approval = Approval(
            by: connection.user, time: context.time.now, allowsDowntime: downtime, ignoresWindows: outsideWindows,
            ignoresSystemPods: ignoreSystemPods, isRepair: repair)
        if !yes, context.terminal.isInteractive, try approval.patch(update) != nil {
            guard try await context.confirm("Approve this update of \(update.clusterName)?") else {
                throw UserFacingError("\(update.name) was not approved; nothing was changed")
            }
            approval.time = context.time.now
        }
        _ = try await connection.client.approve(update, approval)
        context.progress.event("approved \(update.toRevision)")
        return try await context.follow(update, to: .completion, connection.client, options, waiting)
    }
}

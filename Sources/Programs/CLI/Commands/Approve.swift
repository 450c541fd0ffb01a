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
        abstract: "Approve an update, and wait for completion.",
        discussion: """
            On a terminal, the command shows the plan and asks for confirmation. With --yes, or without a terminal, \
            it does not ask. To see an update without approving it, run `corbel rollout status site --no-wait`.

            The command first waits until the hub has rehearsed the update, so that you see its forecast. To approve \
            without a forecast, pass --skip-rehearsal.

            An approval covers exactly one revision: if the spec changes again, the new update requires its own \
            approval. If the plan includes downtime, you must also pass --downtime.

            If the cluster has maintenance windows, updates take hosts down only during them, and the command returns \
            when the update waits for the next window. To start an urgent update now, pass --outside-windows.

            An update waits while a system pod, such as kube-proxy, CoreDNS or the pod network, is not ready. If only \
            the update can fix that pod, approve it again with --ignore-system-pods.

            While Kubernetes is down at a site, no update runs there. If this one corrects the cause, pass --repair: \
            the hub then updates the control-plane hosts itself, one at a time and without a drain, until the site \
            can take over.

            To approve the updates of many clusters in waves, use `corbel fleet start`.

              corbel approve site
              corbel approve site --yes
              corbel approve site-1-2-0123456789 --downtime
            """)

    @OptionGroup var options: GlobalOptions
    @OptionGroup var waiting: WaitOptions

    @Argument(
        help: "The update, the cluster whose update is waiting for approval, KIND/NAME or KIND NAME.",
        completion: .clusters,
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

    @Flag(help: "Do not wait for the hub's rehearsal of the update. --repair implies this.")
    var skipRehearsal = false

    @Flag(help: "Approve without asking for confirmation.")
    var yes = false

    mutating func validate() throws {
        if names.count == 2, let name = try? ObjectArgument.clusterOrUpdate(names.joined(separator: "/")) {
            names = [name]
        }
        guard names.count == 1 else {
            throw ValidationError("name one update or cluster, or approve several with `corbel fleet start`")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in try await approve(names[0], connection, context) }
    }

    private func approve(_ name: String, _ connection: Connection, _ context: CommandContext) async throws -> Int32 {
        let selection = UpdateSelection(client: connection.client, namespace: connection.namespace)
        var update = try await selection.find(name) { $0.phase == .pendingApproval }
        var approval = Approval(
            by: connection.user, time: context.time.now, allowsDowntime: downtime, ignoresWindows: outsideWindows,
            ignoresSystemPods: ignoreSystemPods, isRepair: repair)
        approval.skipsRehearsal = skipRehearsal
        update = try await context.rehearsed(update, before: approval, connection.client, timeout: waiting.limit)
        try Approval.check(update)
        let findings = try await connection.planning.findings(about: update)
        let preview = ApprovalPreview(update: update, findings: findings, ignoresWindows: outsideWindows || repair)
        for line in preview.lines { context.progress.event(line) }
        if !yes, context.terminal.isInteractive, try approval.patch(update) != nil {
            guard try await context.confirm("Approve this update of \(update.clusterName)?") else {
                throw UserFacingError("\(update.name) was not approved; nothing was changed")
            }
            approval.time = context.time.now
        }
        _ = try await connection.client.approve(update, approval)
        context.progress.event("approved \(update.toRevision)")
        if !waiting.doesNotWait { update = try await context.lastStep(from: update, connection.client, waiting) }
        return try await context.follow(update, to: .completion, connection.client, options, waiting)
    }
}

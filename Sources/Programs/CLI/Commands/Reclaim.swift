import ArgumentParser
import CorbelAPI
import KubeClient
import ResourceClient

/// `corbel reclaim`.
struct Reclaim: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Give up a site that is permanently lost, and recreate its cluster.",
        discussion: """
            After a fire, a theft, or the loss of most of a control plane, a site cannot restore its cluster by \
            itself. The hub then recreates the cluster from its spec, on the hosts that its pools name. It starts \
            once every host of the lost site has been reset or revoked. A host is told to reset as soon as it is \
            heard from. Everything that ran at the site and was not saved elsewhere is lost.

              corbel reclaim site
              corbel host revoke host-1 host-2    # hosts that will never come back
              corbel delete edgecluster site      # if you no longer need the cluster
            """)

    @OptionGroup var options: GlobalOptions
    @OptionGroup var waiting: WaitOptions

    @Argument(help: ArgumentHelp("The cluster.", valueName: "cluster"))
    var name: String

    @Flag(help: "Continue even if hosts of the site are reachable. They are reset, and everything on them is lost.")
    var force = false

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            let client = connection.client
            let key = EdgeCluster.key(namespace: connection.namespace, name: name)
            let hosts = try await client.list(EdgeHost.groupKind, ListOptions(namespace: key.namespace)).items
            let reclaim = SiteReclaim(isForced: force)
            let written = try await client.amend(key) { object in
                try reclaim.patch(EdgeCluster(json: object.json), hosts: hosts.map { EdgeHost(json: $0.json) })
            }
            let epoch = EdgeCluster(json: written.json).epoch
            let taken = waiting.doesNotWait ? written : try await wait(key, epoch, client, context)
            let text = """
                the site of \(name) has been given up; the hub is recreating the cluster
                    corbel explain edgecluster \(name) -n \(key.namespace)

                """
            context.terminal.writeResult(options.output.render(taken.shown, text: text))
            return 0
        }
    }

    private func wait(
        _ key: ObjectKey, _ epoch: Int, _ client: KubeClient, _ context: CommandContext
    ) async throws -> Unstructured {
        let following = Following(
            client: client, time: context.time, progress: context.progress, timeout: waiting.limit,
            awaited: "been handed back to the hub")
        return try await following.until(key) { object in
            guard let object else { throw CommandFailure("the cluster \(key.name) was deleted") }
            return EdgeCluster(json: object.json).epoch > epoch ? object : nil
        }
    }
}

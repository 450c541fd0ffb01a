import ArgumentParser
import CorbelAPI
import KubeClient
import Operations
import Reports
import ResourceClient

/// `corbel cluster force-detach`.
struct ForceDetachCommand: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "force-detach",
        abstract: "Abandon a site that is permanently lost, and recreate its cluster.",
        discussion: """
            After a fire, a theft, or the loss of the control plane's quorum, a site cannot recover by \
            itself. The hub then recreates the cluster from its spec, on the hosts that its pools name. It starts \
            once every host of the lost site has been reset or revoked. A host is reset as soon as it is \
            reachable. Everything that ran at the site and was not saved elsewhere is lost.

              corbel cluster force-detach site
              corbel host revoke host-1 host-2    # hosts that will never come back
              corbel delete edgecluster site      # if you no longer need the cluster
            """)

    @OptionGroup var options: GlobalOptions
    @OptionGroup var waiting: WaitOptions

    @Argument(help: ArgumentHelp("The cluster.", valueName: "cluster"), completion: .clusters)
    var name: String

    @Flag(help: "Continue even if hosts of the site are reachable. They are reset, and everything on them is lost.")
    var force = false

    @Flag(help: "Accept that the cluster's virtual machines and their disks are deleted.")
    var deleteMachines = false

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            let client = connection.client
            let key = EdgeCluster.key(namespace: connection.namespace, name: name)
            let request = ForceDetachRequest(isForced: force, deletesMachines: deleteMachines)
            var cluster = try await request.send(to: key, with: client)
            if !waiting.doesNotWait { cluster = try await wait(key, cluster.epoch, client, context) }
            let text = """
                detached the site of \(name); the hub is recreating the cluster
                    corbel explain edgecluster \(name) -n \(key.namespace)

                """
            context.terminal.writeResult(options.output.render(cluster.withoutManagedFields, text: text))
            return 0
        }
    }

    private func wait(
        _ key: ObjectKey, _ epoch: Int, _ client: KubeClient, _ context: CommandContext
    ) async throws -> EdgeCluster {
        let waiter = ObjectWaiter(
            client: client, time: context.time, progress: context.progress, timeout: waiting.limit,
            awaited: "been detached from its site")
        return try await waiter.wait(for: key) { object in
            guard let object else { throw UserFacingError("cluster \(key.name) was deleted") }
            let cluster = EdgeCluster(object)
            return cluster.epoch > epoch ? cluster : nil
        }
    }
}

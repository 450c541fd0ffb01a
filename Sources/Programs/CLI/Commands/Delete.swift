import APIMachinery
import ArgumentParser
import ClusterControllers
import CorbelAPI
import KubeClient
import Planning
import Reports
import ResourceClient

/// `corbel delete`.
struct Delete: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Delete an object, and wait until it is gone.",
        discussion: """
            Deleting a cluster resets its hosts and releases them. It is complete when every host has been released. \
            On a terminal, the command asks for confirmation first.

              corbel delete edgecluster site
              corbel delete rt abc123 --no-wait
            """)

    @OptionGroup var options: GlobalOptions
    @OptionGroup var waiting: WaitOptions

    @Argument(help: "The kind, such as edgecluster or ec, or KIND/NAME.", completion: .kinds)
    var kind: String

    @Argument(help: "The name.")
    var name: String?

    @Flag(help: "Delete a cluster without asking for confirmation.")
    var yes = false

    func run(in context: CommandContext) async throws -> Int32 {
        let target = try ObjectArgument(kind, name)
        guard let name = target.name else {
            throw UserFacingError("delete: the name is missing", hint: "run `corbel delete \(target.kind) NAME`")
        }
        try await context.connected(options) { connection in
            let (client, kinds) = try await connection.discovering()
            let definition = try kinds.resolve(target.kind)
            let namespace = definition.isNamespaced ? connection.namespace : ""
            let key = ObjectKey(definition.groupKind, namespace: namespace, name: name)
            let object = try await client.get(key)
            try await confirm(object, context)
            let uid = object.uid
            var deletion = DeleteOptions()
            deletion.preconditions.uid = uid
            try await delete(key, deletion, client)
            if !waiting.doesNotWait { try await wait(for: key, uid, client, context) }
            let json: JSONValue = [
                "kind": .string(definition.kind), "apiVersion": .string(definition.groupVersion.description),
                "namespace": .string(namespace), "name": .string(name),
                "action": .string(waiting.doesNotWait ? "deleting" : "deleted"),
            ]
            let title = definition.singular + (definition.group.isEmpty ? "" : ".\(definition.group)")
            let state = waiting.doesNotWait ? "is being deleted" : "deleted"
            context.terminal.writeResult(options.output.render(json, text: "\(title)/\(name) \(state)\n"))
        }
        return 0
    }

    /// Prompts before deleting an EdgeCluster or a Cluster API Cluster, because a typo could wipe a whole site.
    private func confirm(_ object: Unstructured, _ context: CommandContext) async throws {
        guard [EdgeCluster.groupKind, Cluster.groupKind].contains(object.groupKind), !object.isDeleting else { return }
        guard !yes, context.terminal.isInteractive else { return }
        let hosts = EdgeCluster(object).pools.flatMap { $0.hosts + $0.spares }.joined(separator: ", ")
        context.progress.event(
            "deleting \(object.name) stops its workloads and resets its hosts" + (hosts.isEmpty ? "" : ": \(hosts)"))
        guard try await context.confirm("Delete this cluster?") else {
            throw UserFacingError("cluster \(object.name) was not deleted")
        }
    }

    /// Requests the deletion. A conflict means that the object is in use, so the usual hint to retry is left out.
    private func delete(_ key: ObjectKey, _ options: DeleteOptions, _ client: KubeClient) async throws {
        do {
            try await client.delete(key, options)
        } catch let error as StatusError where error.reason == .conflict {
            throw UserFacingError(error.message)
        }
    }

    /// Waits until the object is gone. A new object of the same name does not count.
    private func wait(
        for key: ObjectKey, _ uid: String, _ client: KubeClient, _ context: CommandContext
    ) async throws {
        let progress = context.progress
        let waiter = ObjectWaiter(
            client: client, time: context.time, progress: progress, timeout: waiting.limit,
            awaited: "been deleted")
        _ = try await waiter.wait(for: key) { object -> Bool? in
            guard let object, object.uid == uid else { return true }
            let finalizers = object.finalizers.map { $0 == Finalizer.usedByCluster ? "a cluster still uses it" : $0 }
            let blocker = object.waits.first?.message ?? finalizers.joined(separator: ", ")
            progress.event("\(key.name) is being deleted\(blocker.isEmpty ? "" : "; waiting: \(blocker)")")
            return nil
        }
    }
}

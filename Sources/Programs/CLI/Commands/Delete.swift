import ArgumentParser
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
        return try await Self.run(target.kind, name, isConfirmed: yes, options, waiting, context)
    }

    static func run(
        _ kind: String, _ name: String, isConfirmed: Bool, _ options: GlobalOptions, _ waiting: WaitOptions,
        _ context: CommandContext
    ) async throws -> Int32 {
        try await context.connected(options) { connection in
            let (client, kinds) = try await connection.discovering()
            let definition = try kinds.resolve(kind)
            let namespace = definition.isNamespaced ? connection.namespace : ""
            let key = ObjectKey(definition.groupKind, namespace: namespace, name: name)
            let object = try await client.get(key)
            if !isConfirmed { try await confirm(object, context) }
            try await context.delete(object, client, waiting)
            context.reportDeletion(of: key, definition, waiting, options.output)
        }
        return 0
    }

    /// Prompts before deleting an EdgeCluster or a Cluster API Cluster, because a typo could wipe a whole site.
    private static func confirm(_ object: Unstructured, _ context: CommandContext) async throws {
        guard [EdgeCluster.groupKind, Cluster.groupKind].contains(object.groupKind) else { return }
        let hosts = EdgeCluster(object).pools.flatMap { $0.hosts + $0.spares }.joined(separator: ", ")
        let machines =
            EdgeCluster(object).infrastructure == nil ? "" : ", deletes its virtual machines with their disks"
        let consequence = "stops its workloads\(machines) and resets its hosts" + (hosts.isEmpty ? "" : ": \(hosts)")
        try await context.confirmDeletion(of: object, "cluster", consequence: consequence)
    }
}

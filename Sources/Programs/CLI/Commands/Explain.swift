import ArgumentParser
import CorbelAPI
import Effects
import Planning
import Reports
import ResourceClient

/// `corbel explain`.
struct Explain: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Explain what a cluster or an update is waiting for, since when, and what would end the wait.",
        discussion: """
              corbel explain site
              corbel explain edgecluster site
              corbel explain site-1-2-0123456789 -o json

            To see the fields of a kind, use `kubectl explain`, such as `kubectl explain edgecluster.spec`.
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(
        help: "The cluster or update, its kind (such as ec or clusterupdate), or KIND/NAME.", completion: .clusters)
    var object: String

    @Argument(help: "The name, if the first argument is a kind.")
    var name: String?

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            let explanation = try await explanation(connection, now: context.time.now)
            context.terminal.writeResult(options.output.render(explanation.json, text: explanation.text))
        }
        return 0
    }

    private func explanation(_ connection: Connection, now: Timestamp) async throws -> Explanation {
        let target = try ObjectArgument(object, name)
        // A single word is a name.
        let name = target.name ?? object
        let kind = target.name == nil ? nil : try await kind(target.kind, connection)
        let (client, namespace) = (connection.client, connection.namespace)
        let selection = UpdateSelection(client: client, namespace: namespace)
        if kind != ClusterUpdate.groupKind,
            let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: name)
        {
            let hosts = try await client.hosts(of: cluster)
            var explanation = Explanation(cluster, updates: try await selection.ofCluster(name), hosts: hosts, now: now)
            // A role may cover clusters, but not their restores.
            explanation.add((try? await client.list(ClusterRestore.self, namespace: namespace, ofCluster: name)) ?? [])
            return explanation
        }
        let update = try await selection.find(name)
        var site = SiteConnectivity.notPivoted
        if let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: update.clusterName) {
            site = SiteConnectivity(cluster, hosts: try await client.hosts(of: cluster))
        }
        return Explanation(update, site: site, now: now)
    }

    private func kind(_ word: String, _ connection: Connection) async throws -> GroupKind {
        let definition = try await connection.discovering().kinds.resolve(word)
        // A cluster has the same name in Cluster API.
        guard [EdgeCluster.groupKind, Cluster.groupKind, ClusterUpdate.groupKind].contains(definition.groupKind) else {
            throw UserFacingError(
                "explain supports clusters and updates, but not \(definition.plural)",
                hint: "run `corbel get \(definition.singular) NAME -o yaml` to see all fields of one")
        }
        return definition.groupKind
    }
}

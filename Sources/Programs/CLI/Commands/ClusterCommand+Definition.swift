import ArgumentParser
import CorbelAPI
import Planning
import Reports

extension ClusterCommand {
    /// For the agent, which reads no YAML.
    struct Definition: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print the definition of a locally managed cluster as JSON.", shouldDisplay: false)

        @Argument(help: "The file, or - for standard input.")
        var file: String

        func run(in context: CommandContext) async throws -> Int32 {
            context.terminal.writeResult(try await context.clusterDefinition(file).encodedText + "\n")
            return 0
        }
    }
}

extension CommandContext {
    /// Reads one EdgeCluster and its Secrets. They lose their project, since that of the site's hosts applies.
    func clusterDefinition(_ path: String) async throws -> JSONValue {
        var objects = try await manifests([path]).map(\.object)
        for index in objects.indices { objects[index].json["metadata", "namespace"] = nil }
        let secrets = objects.filter { $0.groupKind == Secret.groupKind }
        let others = objects.filter { $0.groupKind != Secret.groupKind }
        guard others.count == 1, others[0].groupKind == EdgeCluster.groupKind else {
            throw UserFacingError(
                "a definition has one EdgeCluster and its Secrets, not \(objects.map(\.kind).joined(separator: ", "))",
                hint: "use cluster.yaml of `corbel export cluster`; profiles and packs belong in the bundle")
        }
        return ["cluster": others[0].json, "secrets": .array(secrets.map(\.json))]
    }
}

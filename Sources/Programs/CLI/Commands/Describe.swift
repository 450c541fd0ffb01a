import ArgumentParser
import CorbelAPI
import KubeClient
import Operations
import Planning
import Reports
import ResourceClient
import YAML

/// `corbel describe`.
struct Describe: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show the spec, the status and the recent events of an object.",
        discussion: """
            To see only what a cluster or an update is waiting for, use `corbel explain`.
              corbel describe host host-1
              corbel describe cluster/shop-1
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "The kind, such as cluster or host, or KIND/NAME.", completion: .kinds)
    var kind: String

    @Argument(help: "The name.", completion: .objects)
    var name: String?

    func run(in context: CommandContext) async throws -> Int32 {
        let target = try ObjectArgument(kind, name)
        guard let name = target.name else {
            throw UserFacingError("describe: the name is missing", hint: "`corbel get \(kind)` lists the names")
        }
        try await context.connected(options) { connection in
            let (client, kinds) = try await connection.discovering()
            let definition = try kinds.resolve(target.kind)
            let namespace = definition.isNamespaced ? connection.namespace : ""
            let key = ObjectKey(definition.groupKind, namespace: namespace, name: name)
            var object =
                if key.kind == ClusterProfile.groupKind, try await !client.exists(key) {
                    Unstructured(try await client.profile(name, in: namespace))
                } else {
                    try await client.get(key)
                }
            if object.hasKind(Secret.groupKind) {
                object.json["data"] = JSONValue(Secret(object).encodedData.mapValues { _ in "(hidden)" })
                object.json["metadata", "annotations", "kubectl.kubernetes.io/last-applied-configuration"] = nil
            }
            // A role may cover the object, but not its events.
            let all = try? await client.list(
                GroupKind(APIGroup.core, "Event"), ListOptions(namespace: connection.namespace))
            let events = (all?.items ?? []).map(\.json).filter { $0["involvedObject", "uid"] == .string(object.uid) }
            let rows = events.map { event in
                ["lastTimestamp", "type", "reason", "message"].map { event[$0]?.stringValue ?? "" }
            }.sorted { $0[0] < $1[0] }
            let table = rows.isEmpty ? "none\n" : "\n" + TextTable(["Time", "Type", "Reason", "Message"], rows).text
            let json: JSONValue = ["object": object.withoutManagedFields, "events": .array(events)]
            let text = object.withoutManagedFields.yamlText + "\nEvents: " + table
            context.terminal.writeResult(options.output.render(json, text: text))
        }
        return 0
    }
}

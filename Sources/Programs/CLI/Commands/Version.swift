import ArgumentParser
import CorbelAPI
import KubeClient

/// `corbel version`.
struct Version: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show the versions of corbel and of the hub, and the agents that the hub supports.",
        discussion: """
              corbel version
              corbel version --client -o json
            """)

    @OptionGroup var options: GlobalOptions

    @Flag(name: .customLong("client"), help: "Show only the version of corbel, without contacting the server.")
    var isClientOnly = false

    func run(in context: CommandContext) async throws -> Int32 {
        var json: JSONValue = ["client": ["version": .string(CorbelVersion.current)]]
        var text = "client: corbel \(CorbelVersion.current)\n"
        // Print this program's version even if the server does not respond.
        defer { context.terminal.writeResult(options.output.render(json, text: text)) }
        if !isClientOnly {
            let (server, hub) = try await context.connected(options) { connection in
                // A site's API server has no such document.
                (
                    try await connection.client.document("/version"),
                    try? await connection.client.document("/version/corbel")
                )
            }
            json["server"] = server
            json["hub"] = hub
            text += "server: \(server["gitVersion"]?.stringValue ?? "unknown")\n"
            if let hub {
                let list = { (key: String) in (hub[key]?.stringList ?? []).joined(separator: ", ") }
                text += "agents: \(list("agentVersions")), with the capabilities \(list("capabilities"))\n"
                if let version = hub["version"]?.stringValue, version != CorbelVersion.current {
                    context.progress.event(
                        "warning: the hub is of the release \(version); use the corbel command of that release")
                }
            }
        }
        return 0
    }
}

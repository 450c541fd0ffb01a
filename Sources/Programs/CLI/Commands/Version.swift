import ArgumentParser
import CorbelAPI
import KubeClient

/// `corbel version`.
struct Version: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show the versions of corbel and of the server.",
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
            let server = try await context.connected(options) { try await $0.client.document("/version") }
            json["server"] = server
            text += "server: \(server["gitVersion"]?.stringValue ?? "unknown")\n"
        }
        return 0
    }
}

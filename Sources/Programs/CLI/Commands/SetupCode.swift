import Accounts
import ArgumentParser
import CorbelAPI

/// `corbel hub setup-code`.
struct SetupCode: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "setup-code", abstract: "Print a one-time code that sets the administrator's password.",
        discussion: """
            Run this on the hub's machine while the hub is running: for the first visit to the console, or if the \
            password of admin is lost. The code is valid for a day. Browsers do not trust the hub's CA by default: \
            import DIR/pki/ca.pem, or compare the certificate when the browser warns.

              corbel hub setup-code --data-dir /var/lib/corbel
            """)

    @Option(name: .customLong("data-dir"), help: "The data directory of the hub.", completion: .directory)
    var dataDirectory: String

    @Option(name: [.short, .long], help: "The output format.")
    var output = OutputFormat.table

    func run(in context: CommandContext) async throws -> Int32 {
        let options = try GlobalOptions.parse(["--kubeconfig", context.absolute(dataDirectory) + "/admin.kubeconfig"])
        return try await context.connected(options) { connection in
            let accounts = AccountClient(server: connection.server, http: connection.httpClient, tenant: .default)
            let code = try await accounts.createSetupCode()
            let json: JSONValue = [
                "address": .string(connection.server + "/setup"), "code": .string(code.token),
                "expires": .string(code.expires.rfc3339),
            ]
            context.terminal.writeResult(output.render(json, text: Self.instructions(connection.server, code.token)))
            return 0
        }
    }

    static func instructions(_ server: String, _ code: String) -> String {
        "to set the password of admin, open \(server)/setup and enter the one-time code \(code)\n"
    }
}

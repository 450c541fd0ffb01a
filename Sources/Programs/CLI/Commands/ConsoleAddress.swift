import ArgumentParser
import CorbelAPI
import Effects
import Kubeconfig

/// `corbel console`.
struct ConsoleAddress: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "console", abstract: "Print a sign-in URL for the console.",
        discussion: """
            Run this on the hub's machine, for the administrator or another user. The token is in the URL's \
            fragment, which browsers do not send with the request. Browsers do not trust the hub's CA by default: \
            import DIR/pki/ca.pem, or compare the certificate when the browser warns.

              corbel console --data-dir /var/lib/corbel --ttl 8h
              corbel console --data-dir /var/lib/corbel --user ada --group team
            """)

    @OptionGroup var bearer: BearerOptions

    @Option(name: [.short, .long], help: "The output format.")
    var output = OutputFormat.table

    func run(in context: CommandContext) async throws -> Int32 {
        let token = try await bearer.token(in: context)
        let path = context.absolute(bearer.dataDirectory) + "/admin.kubeconfig"
        let text = String(decoding: try await context.files.read(path, limit: 1 << 20), as: UTF8.self)
        let server = try KubeconfigFile(parsing: text, from: path).context(nil).server
        let address = "\(server)/console/session#\(token.text)"
        let json: JSONValue = ["address": .string(address), "expires": .string(token.expires.rfc3339)]
        context.terminal.writeResult(output.render(json, text: address + "\n"))
        return 0
    }
}

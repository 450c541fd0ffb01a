import ArgumentParser
import CorbelAPI
import Kubeconfig
import Reports
import YAML

extension HubCommand {
    struct AdminKubeconfig: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "kubeconfig", abstract: "Print a copy of the hub's admin.kubeconfig that is safe for kubectl.",
            discussion: """
                The hub's account can write that file, and kubectl runs any program that a kubeconfig names. The copy \
                has only the hub's address, its CA and the administrator's certificate, which is valid for a year.

                  corbel hub kubeconfig | install -m 600 /dev/stdin ~/hub.kubeconfig
                """)

        @Option(name: .customLong("data-dir"), help: "The data directory of the hub.", completion: .directory)
        var dataDirectory = "/var/lib/corbel"

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func run(in context: CommandContext) async throws -> Int32 {
            let path = context.absolute(dataDirectory) + "/admin.kubeconfig"
            guard let copy = try await context.kubeconfigs.load(path).context(nil).plainCopy else {
                throw UserFacingError(
                    "\(path) is not as the hub writes it", hint: "find out who has changed it, and restart the hub")
            }
            context.terminal.writeResult(output.render(copy, text: copy.yamlText))
            return 0
        }
    }
}

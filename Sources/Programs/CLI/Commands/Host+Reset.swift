import ArgumentParser
import CorbelAPI
import Effects
import HostRegistration
import Reports

extension Host {
    struct Reset: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove Kubernetes from a host that belongs to no cluster at this hub.",
            discussion: """
                A cluster resets the hosts that leave it. Use this command for a host that still runs a cluster that \
                the hub does not know it in, as after the restore of a hub. The host deletes its pods and its copy of \
                the datastore without a drain, and reboots. It stays registered, and keeps its snapshots.

                  corbel host reset host-4 --confirm host-4
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var target: HostCommandOptions

        @Option(help: ArgumentHelp("The host's name again: its data may be the last copy.", valueName: "host"))
        var confirm: String

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let client = HostCommandClient(target, connection, context)
                let request = HostRequest.reset(id: context.random.uuid(), expires: context.time.now + client.timeout)
                let host = try await client.perform(request, confirmedFor: confirm, outcome: "reset")
                context.report("reset", host, options.output)
                return 0
            }
        }
    }
}

import ArgumentParser
import CorbelAPI
import Effects

extension Host {
    struct Power: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Switch a server on or off through its BMC.",
            discussion: """
                The EdgeHost needs `spec.bmc`. Another host of the site sends the Redfish request, so this also works \
                for a server that hangs. `off` and `cycle` cut the power at once; `shutdown` asks the operating \
                system. A running member of a cluster has to be drained first, with `corbel host maintain`.

                  corbel host power host-2 status
                  corbel host power host-2 cycle
                  corbel host power host-4 on --via host-1
                """)

        enum Action: String, CaseIterable, ExpressibleByArgument {
            case status, on, shutdown, off, cycle
        }

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The host.", completion: .hosts)
        var host: String

        @Argument(help: "What to do.")
        var action: Action

        @Option(
            help: ArgumentHelp(
                "The neighbour that sends the request. (default: one of the control plane)", valueName: "host"),
            completion: .hosts)
        var via: String?

        @Flag(help: ArgumentHelp("Take the power from a member that is not drained. \(DisruptionRequest.forceWarning)"))
        var force = false

        func run(in context: CommandContext) async throws -> Int32 {
            if force { context.progress.event(DisruptionRequest.forceWarning) }
            let state = try await context.connected(options) {
                try await $0.power(action.rawValue, of: host, via: via, isForced: force, context)
            }
            let json: JSONValue = ["host": .string(host), "power": .string(state)]
            context.terminal.writeResult(options.output.render(json, text: "\(host) is \(state)\n"))
            return 0
        }
    }
}

extension Connection {
    /// Performs a `PowerRequest.Action`, and returns the power state after it.
    @discardableResult
    func power(
        _ action: String, of host: String, via: String?, image: String? = nil, isForced: Bool = false,
        _ context: CommandContext
    ) async throws -> String {
        let given = [("action", action), ("via", via), ("image", image), ("force", isForced ? "true" : nil)]
        let parameters = given.compactMap { name, value in value.map { (name: name, value: $0) } }
        let neighbour = try await connect(to: "power", of: host, parameters, context)
        context.progress.status("… waiting for the BMC of \(host)")
        defer { context.progress.end() }
        return try await neighbour.onlyLine()["power"]?.stringValue ?? ""
    }
}

import ArgumentParser
import CorbelAPI
import Effects
import HostRegistration
import KubeClient
import Reports
import ResourceClient
import Revisions

extension Host {
    struct Restart: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Drain a host, reboot it, and wait until it is back.",
            discussion: """
                The command first shows what moves, what stops, and what blocks the restart. The host then waits for \
                its turn, so several hosts can be restarted at once. The request expires after the timeout. \
                Interrupting the command does not withdraw it.

                  corbel host restart host-1 --dry-run
                  corbel host restart host-1
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var target: PowerOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { try await target.run(staysOff: false, options.output, $0, context) }
        }
    }

    struct Shutdown: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Drain a host, and have it switch itself off.",
            discussion: """
                This works like `corbel host restart`, and needs no BMC. But without one, only a person at the site \
                can switch the host on again. Until then, it counts as in maintenance.

                  corbel host shutdown host-1
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var target: PowerOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { try await target.run(staysOff: true, options.output, $0, context) }
        }
    }

    struct PowerOptions: ParsableArguments, Sendable {
        @Argument(help: ArgumentHelp("The host.", valueName: "host"), completion: .hosts)
        var name: String

        @Flag(help: ArgumentHelp("Go down at once, at a site whose API is down. \(DisruptionRequest.forceWarning)"))
        var force = false

        @OptionGroup var disruption: DisruptionOptions

        func validate() throws {
            if force, disruption.dryRun { throw ValidationError("--force has no plan that --dry-run could show") }
        }

        func run(
            staysOff: Bool, _ output: OutputFormat, _ connection: Connection, _ context: CommandContext
        ) async throws -> Int32 {
            let client = HostCommandClient(host: name, timeout: disruption.timeout.duration, connection, context)
            let host = try await client.host()
            let bootID = try host.bootToEnd()
            let plan = try await disruption.showPlans(of: force ? [] : [host], output, connection, context).first
            if disruption.dryRun { return 0 }
            if plan?.isDrainSupported == false {
                throw UserFacingError("\(name) cannot be drained", hint: "update the agents, or pass --force")
            }
            if force { context.progress.event(DisruptionRequest.forceWarning) }
            let noun = staysOff ? "shutdown" : "restart"
            let goal = staysOff ? "shut down" : "restarted"
            try await disruption.confirm("\(staysOff ? "Shut down" : "Restart") \(name)?", context)
            let request = HostRequest.restart(
                endingBoot: bootID, staysOff: staysOff, isForced: force, id: context.random.uuid(),
                expires: context.time.now + client.timeout)
            try await client.send(request)
            guard !disruption.doesNotWait else {
                context.report("\(noun) requested", host, output)
                return 0
            }
            let showProgress: @Sendable () async throws -> Void = {
                // Only the wait for the host decides, also on a timeout.
                try? await disruption.follow(host, toHave: goal, connection, context) { _, _ in false }
                await Signal().wait()
            }
            let awaitHost: @Sendable () async throws -> Void = {
                let after = try await client.wait(for: request, toHave: goal) { $0.bootID != bootID }
                let reason = after.request(request.kind)?.response ?? ""
                if after.bootID == bootID, !reason.isEmpty {
                    throw UserFacingError("\(name) rejected the \(noun): \(reason)")
                }
                if after.bootID != bootID, staysOff { throw UserFacingError("\(name) has rebooted, and is running") }
            }
            try await runTogether([awaitHost, plan == nil ? nil : showProgress])
            if plan != nil, !staysOff {
                try await disruption.follow(host, toHave: "uncordoned \(name)", connection, context) { requests, _ in
                    !requests.contains(where: \.endsBoot)
                }
            }
            context.report(staysOff ? "is switching off" : goal, try await client.host(), output)
            return 0
        }
    }
}

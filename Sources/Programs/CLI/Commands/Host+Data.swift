import ArgumentParser
import CorbelAPI
import Effects
import HostRegistration
import KubeClient
import Reports
import ResourceClient

extension Host {
    struct ShowRecoveryKey: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "recovery-key", abstract: "Print the key that opens a host's encrypted data without its TPM.",
            discussion: """
                A host whose TPM was cleared or replaced asks for this key on its console. You need \
                the permission to read the project's Secrets, and the audit log records the request.

                  corbel host recovery-key host-4
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The host, which may have been deleted.")
        var host: String

        func run(in context: CommandContext) async throws -> Int32 {
            let keys = try await context.connected(options) { connection in
                let name = ObjectName.recoveryKey(ofHost: host)
                return try await connection.client.find(Secret.self, namespace: connection.namespace, name: name)?
                    .recoveryKeys ?? []
            }
            guard let newest = keys.first else {
                throw UserFacingError(
                    "the hub has no recovery key of \(host)",
                    hint: "`corbel host list -o wide` shows which hosts are encrypted")
            }
            if keys.count > 1 { context.progress.event("`-o json` also shows the keys of its earlier installations") }
            context.terminal.writeResult(options.output.render(["keys": JSONValue(keys)], text: newest + "\n"))
            return 0
        }
    }

    struct Erase: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Destroy the data of a host that is retired, and switch it off.",
            discussion: """
                The host must be in no cluster. It destroys the keys of encrypted data at once. It then restarts, \
                overwrites its data partition, with its volumes, snapshots and identity, and switches off. Other disks \
                are not erased. The machine needs a new installation afterwards.

                  corbel host erase host-4 --confirm host-4
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var target: HostCommandOptions

        @Option(help: ArgumentHelp("The host's name again: its data may be the last copy.", valueName: "host"))
        var confirm: String

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let client = HostCommandClient(target, connection, context)
                let request = HostRequest.erase(
                    confirming: confirm, id: context.random.uuid(), expires: context.time.now + client.timeout)
                let host = try await client.perform(request, confirmedFor: confirm, outcome: "erased")
                context.progress.event(
                    "the erasure is complete when the machine has switched off; "
                        + "run `corbel host revoke \(host.name) -n \(host.namespace)` so that no cluster waits for it")
                context.report("erasing", host, options.output)
                return 0
            }
        }
    }
}

extension HostCommandClient {
    /// Sends a request that destroys data, and returns the host once it has succeeded.
    func perform(_ request: HostRequest, confirmedFor name: String, outcome: String) async throws -> EdgeHost {
        let before = try await host()
        guard name == before.name else {
            throw UserFacingError("--confirm: \(name) is not the host's name, \(before.name)")
        }
        try await send(request)
        let after = try await wait(for: request, toHave: "been \(outcome)")
        if let reason = after.request(request.kind)?.response, !reason.isEmpty {
            throw UserFacingError("\(name) was not \(outcome): \(reason)")
        }
        return after
    }
}

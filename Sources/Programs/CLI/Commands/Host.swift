import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Operations
import Planning
import Reports
import ResourceClient

/// `corbel host`.
struct Host: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "List, install, approve, inspect, restart, reset, maintain and revoke hosts.",
        discussion: """
            A host that registers with a token is approved automatically, unless the token was created with \
            --no-approve. A host without a token is approved by the name and the pairing code on its screen.

              corbel token create --no-approve
              corbel host list
              corbel host approve host-1 --code 3f5a-91c2-07be-44d1-a8e0
              corbel host logs host-1
              corbel host restart host-1
              corbel host maintain host-1
              corbel host set-image host-1 debian:1.0.0
              corbel host revoke host-1
            """,
        subcommands: [
            List.self, ApproveHost.self, Logs.self, Journal.self, Shell.self, Restart.self, Shutdown.self, Reset.self,
            Maintain.self,
            SetSystem.self, Power.self, Install.self, ShowRecoveryKey.self, Erase.self, ReplaceImageKey.self,
            RevokeHost.self,
        ])

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List hosts with their state.", discussion: "  corbel host list -o wide")

        @OptionGroup var options: ListingOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.list(EdgeHost.groupKind, "hosts", options)
        }
    }

    struct ApproveHost: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "approve", abstract: "Approve a host, and wait until it has its certificate.",
            discussion: """
                The machine's screen shows its name and its pairing code. With --code, the approval is for that \
                machine only, which needs no token and need not have connected yet. Only a host that has presented a \
                token or a certificate of this hub can be approved without it.

                  corbel host approve host-1 --code 3f5a-91c2-07be-44d1-a8e0
                  corbel host approve host-2 --no-wait
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(help: ArgumentHelp("The host.", valueName: "host"), completion: .hosts)
        var name: String

        @Option(help: "The pairing code on the machine's screen.")
        var code: String?

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let client = connection.client
                let approval = try HostApproval(code: code)
                let hostKey = EdgeHost.key(namespace: connection.namespace, name: name)
                let host = try await client.approveHost(hostKey, approval, by: ObjectApplier.fieldManager)
                if let digest = host.signingRequestDigest {
                    context.progress.event("approved the pairing code \(PairingCode(ofKey: digest))")
                }
                let final = waiting.doesNotWait ? host : try await wait(hostKey, client, context)
                context.report("approved", final, options.output)
                return 0
            }
        }

        private static func certificateStatus(of host: EdgeHost) -> String {
            guard let expiry = host.certificateExpiry else {
                let hasRegistered = host.publicKeyDigest != nil
                return hasRegistered ? "has not fetched its certificate yet" : "has not registered yet"
            }
            return "\(host.state.rawValue), with a certificate until \(expiry.rfc3339)"
        }

        private func wait(_ key: ObjectKey, _ client: KubeClient, _ context: CommandContext) async throws -> EdgeHost {
            let progress = context.progress
            let waiter = ObjectWaiter(
                client: client, time: context.time, progress: progress, timeout: waiting.limit,
                awaited: "fetched its certificate")
            return try await waiter.wait(for: key) { object in
                guard let object else { throw UserFacingError("\(key.name) was deleted") }
                let host = EdgeHost(object)
                progress.event("\(host.name): \(Self.certificateStatus(of: host))")
                return host.certificateExpiry == nil ? nil : host
            }
        }
    }

    struct RevokeHost: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Revoke hosts that were stolen or are permanently gone.",
            discussion: """
                The hub accepts nothing from a revoked host and sends it nothing. Its site ends its access too, and \
                deletes its Node and its pods without a drain. If a provider has created the machine, the provider \
                deletes it and creates another. A cluster that is waiting for the host to be reset continues without \
                it. The command warns if the host's registration token is still valid, because it may have been \
                stolen too. It does not revoke the token, which other machines may still need. It also names the \
                Secrets that the host has had, and the other clusters that use them.

                  corbel host revoke host-1 host-2
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The hosts.", completion: .hosts)
        var names: [String]

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let revoked = try await ChangedHosts(names, connection) { host in
                    host.isRevoked ? nil : EdgeHost.mergePatch { $0.isRevoked = true }
                }
                revoked.show("revoked", options.output, context.terminal)
                var tokens: Set<String> = []
                for host in revoked.hosts {
                    if let token = host.registrationToken, tokens.insert(token).inserted {
                        try await warn(aboutToken: token, of: host.name, connection, context)
                    }
                }
                try await warn(aboutSecretsOf: revoked.hosts, connection, context)
                return revoked.finish(context.terminal)
            }
        }

        private func warn(
            aboutSecretsOf hosts: [EdgeHost], _ connection: Connection, _ context: CommandContext
        ) async throws {
            do {
                let clusters = try await connection.client.list(EdgeCluster.self, namespace: connection.namespace)
                for host in hosts {
                    for line in HostExposure(of: host, among: clusters).advice { context.progress.event(line) }
                }
            } catch let error as StatusError where error.reason == .forbidden {
                context.progress.event("to learn which Secrets to change, ask an administrator to repeat this command")
            }
        }

        /// Warns if a token can still register hosts. Only the operator knows whether other machines need it.
        private func warn(
            aboutToken token: String, of host: String, _ connection: Connection, _ context: CommandContext
        ) async throws {
            let command = "`corbel token revoke \(token) -n \(connection.namespace)`"
            do {
                let known = try await connection.client.find(
                    RegistrationToken.self, namespace: connection.namespace, name: token)
                guard let known, known.state(at: context.time.now) == .valid, let end = known.expires else { return }
                context.progress.event(
                    "\(host) registered with token \(token), which is valid until \(end.rfc3339); if it may have "
                        + "been stolen too, run \(command)")
            } catch let error as StatusError where error.reason == .forbidden {
                // Not every user who may revoke hosts may read tokens.
                context.progress.event(
                    "\(host) registered with token \(token), which may still be valid; if it may have been stolen "
                        + "too, ask an administrator to run \(command)")
            }
        }
    }
}

import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Reports
import ResourceClient

/// `corbel host`.
struct Host: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "List, approve, examine, restart, maintain and revoke hosts.",
        discussion: """
            A host that registers with a token is approved at once, unless the token was created with --no-approve. A \
            host without a token is refused until an EdgeHost with its name exists, and then requires approval too.

              corbel token create --no-approve
              corbel host list
              corbel host approve host-1 --key 3f5a…
              corbel host logs host-1
              corbel host restart host-1
              corbel host maintain host-1
              corbel host revoke host-1
            """,
        subcommands: [List.self, ApproveHost.self, Logs.self, Restart.self, Maintain.self, RevokeHost.self])

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List hosts with their state.", discussion: "  corbel host list -o wide")

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.showAll(EdgeHost.groupKind, "hosts", options)
        }
    }

    struct ApproveHost: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "approve", abstract: "Approve a host, and wait until it has its certificate.",
            discussion: """
                Before you approve a host, compare the digest of its key with the one that its console shows. With \
                --key, the approval is for that key only.

                  corbel host approve host-1
                  corbel host approve host-1 --key 3f5a… --no-wait
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(help: ArgumentHelp("The host.", valueName: "host"))
        var name: String

        @Option(help: "The digest of the host's public key, or at least its first eight digits.")
        var key: String?

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let client = connection.client
                let approval = HostApproval(expectedKey: key)
                let object = EdgeHost.key(namespace: connection.namespace, name: name)
                let approved = try await client.amend(object) { try approval.patch(EdgeHost(json: $0.json)) }
                let host = EdgeHost(json: approved.json)
                let digest = host.json["status", "publicKeyDigest"]?.stringValue
                context.progress.event(
                    digest.map { "approved the key \($0)" } ?? "approved \(name) with any key that it registers with")
                let final = waiting.doesNotWait ? host : try await wait(object, client, context)
                context.terminal.writeResult(
                    options.output.render(final.shown, text: "edgehost.corbel.dev/\(name) approved\n"))
                return 0
            }
        }

        private static func standing(of host: EdgeHost) -> String {
            guard let end = host.certificateExpiry else {
                let hasRegistered = host.json["status", "publicKeyDigest"] != nil
                return hasRegistered ? "has not fetched its certificate yet" : "has not registered yet"
            }
            return "\(host.state.rawValue), with a certificate until \(end.rfc3339)"
        }

        private func wait(_ key: ObjectKey, _ client: KubeClient, _ context: CommandContext) async throws -> EdgeHost {
            let progress = context.progress
            let following = Following(
                client: client, time: context.time, progress: progress, timeout: waiting.limit,
                awaited: "fetched its certificate")
            return try await following.until(key) { object in
                guard let object else { throw CommandFailure("the host \(key.name) was deleted") }
                let host = EdgeHost(json: object.json)
                progress.event("\(host.name): \(Self.standing(of: host))")
                return host.certificateExpiry == nil ? nil : host
            }
        }
    }

    struct RevokeHost: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Revoke hosts that were stolen or are permanently gone.",
            discussion: """
                The hub accepts nothing from a revoked host and sends it nothing. A cluster that is waiting for \
                the host to be reset continues without it. If the token that the host registered with is still valid, \
                the command names it: the token may have been stolen with the host, but machines that have yet to \
                register may need it.

                  corbel host revoke host-1 host-2
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The hosts.")
        var names: [String]

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let revoked = try await ChangedHosts(names, connection) { host in
                    host.isRevoked ? nil : ["spec": ["revoked": true]]
                }
                revoked.show("revoked", options.output, context.terminal)
                var tokens: Set<String> = []
                for host in revoked.hosts {
                    if let token = host.registrationToken, tokens.insert(token).inserted {
                        try await tell(of: token, of: host.name, connection, context)
                    }
                }
                return revoked.finish(context.terminal)
            }
        }

        /// Reports a token that could still register hosts. Only the operator knows whether it is still needed, such
        /// as for machines that are not unpacked yet. Not every user who may revoke hosts may read tokens.
        private func tell(
            of token: String, of host: String, _ connection: Connection, _ context: CommandContext
        ) async throws {
            let command = "`corbel token revoke \(token) -n \(connection.namespace)`"
            do {
                let known = try await connection.client.find(
                    RegistrationToken.self, namespace: connection.namespace, name: token)
                guard let known, known.isValid(at: context.time.now), let end = known.expires else { return }
                context.progress.event(
                    "the token \(token), which \(host) registered with, is valid until \(end.rfc3339): if it may "
                        + "have been stolen too, revoke it with \(command), and create another for other machines"
                )
            } catch let error as StatusError where error.reason == .forbidden {
                context.progress.event(
                    "the token \(token), which \(host) registered with, may still be valid: if it may have been stolen "
                        + "too, ask an administrator to run \(command)")
            }
        }
    }
}

extension RegistrationToken {
    /// Whether more hosts may register with the token.
    fileprivate func isValid(at now: Timestamp) -> Bool {
        !isRevoked && expires.map { now < $0 } ?? false && maxUses.map { uses < $0 } ?? true
    }
}

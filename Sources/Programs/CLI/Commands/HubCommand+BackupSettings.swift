import Administration
import ArgumentParser
import CorbelAPI
import Effects

extension HubCommand {
    struct Policy: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "backup-policy", abstract: "Show or change when the hub backs itself up, and where to.",
            discussion: """
                What no option names stays as it is. The hub accepts a bucket only if it can write to it.

                  corbel hub backup-policy --every 24h --keep 14 \\
                    --bucket https://s3.example.com/backups/hub --bucket-credentials s3.env
                  corbel hub backup-policy --every never
                """)

        @OptionGroup var options: GlobalOptions

        @Option(
            name: .customLong("every"),
            help: ArgumentHelp("The time between backups, such as 24h, or never.", valueName: "duration"),
            transform: { $0 == "never" ? .zero : try DurationArgument($0).duration })
        var interval: Duration?

        @Option(help: ArgumentHelp("How many backups to keep.", valueName: "number"))
        var keep: Int?

        @Option(
            help: ArgumentHelp("https://HOST/BUCKET[/PREFIX], or none for the hub's --backup-dir.", valueName: "url"))
        var bucket: String?

        @OptionGroup var access: BackupBucketOptions

        @Option(
            name: .customLong("without-registry"),
            help: ArgumentHelp("Whether to exclude the registry.", valueName: "true|false"))
        var excludesRegistry: Bool?

        func validate() throws {
            if let interval, interval > .seconds(31 * 86_400) {
                throw ValidationError("--every: must be at most 31d, or never")
            }
            guard let interval, interval != .seconds(interval.components.seconds / 60 * 60) else { return }
            throw ValidationError("--every: \(interval.goNotation) is not a whole number of minutes")
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let status = try await context.connected(options) { connection in
                let current = try await connection.administration.backups()
                let policy = try await changed(current.policy, in: context)
                return policy.json == current.policy.json
                    ? current : try await connection.administration.setBackupPolicy(policy)
            }
            context.warn(ofUnsavedKeyIn: status)
            let text =
                status.destination.isEmpty
                ? status.problem ?? "" : "backups go to \(status.destination): \(status.policy.summary)"
            context.terminal.writeResult(options.output.render(status.policy.json, text: text + "\n"))
            return 0
        }

        private func changed(_ current: HubBackupPolicy, in context: CommandContext) async throws -> HubBackupPolicy {
            func text(of file: String) async throws -> String {
                String(repairing: try await context.files.read(context.absolute(file), limit: 1 << 20))
            }
            var policy = current
            if let interval { policy.intervalMinutes = Int(interval.components.seconds / 60) }
            if let keep { policy.requestedKeep = keep }
            if let excludesRegistry { policy.excludesRegistry = excludesRegistry }
            if let bucket, bucket != current.bucket {
                policy.bucket = bucket == "none" ? nil : bucket
                policy.ca = nil
            }
            if let file = access.credentialsFile { policy.credentials = try await text(of: file) }
            if let file = access.caFile { policy.ca = try await text(of: file) }
            return policy
        }
    }

    struct Key: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "recovery-key", abstract: "Print the key without which no backup of the hub can be restored.",
            discussion: """
                Keep the key away from the hub and from its backups: whoever has both can act as the hub.

                  corbel hub recovery-key > corbel-recovery.key
                """)

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let key = try await context.connected(options) { try await $0.administration.downloadRecoveryKey() }
            context.terminal.writeResult(options.output.render(["key": .string(key)], text: key))
            return 0
        }
    }
}

extension CommandContext {
    func warn(ofUnsavedKeyIn status: BackupStatus) {
        guard !status.isRecoveryKeySaved else { return }
        progress.event("warning: a restore needs the recovery key; save it with `corbel hub recovery-key`")
    }
}

import Administration
import ArgumentParser
import CorbelAPI
import Effects
import Reports
import Revisions

/// `corbel hub`: what the system console shows, for system administrators.
struct HubCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "hub", abstract: "Show the health, the storage and the backups of a hub, and maintain it.",
        discussion: """
              corbel hub status
              corbel hub backups --create
            """,
        subcommands: [
            Status.self, Storage.self, Backups.self, Policy.self, Key.self, RotateKeys.self, SetupCode.self,
            AdminKubeconfig.self,
            Migrate.self,
        ])

    struct Status: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the hub's version and readiness. The exit code is 1 if a check fails.",
            discussion: "  corbel hub status")

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let status = try await context.connected(options) { try await $0.administration.status() }
            var rows = [
                ["version", status.version], ["started", status.startTime?.rfc3339 ?? ""], ["store", status.store],
            ]
            rows += status.checks.map { ["check \($0.name)", $0.problem ?? "ok"] }
            rows += status.warnings.sorted { $0.key < $1.key }.map { [$0.key, "warning: \($0.value)"] }
            rows += status.counts.sorted { $0.key < $1.key }.map { [$0.key, String($0.value)] }
            let table = TextTable(["Item", "Value"], rows)
            context.terminal.writeResult(options.output.render(status.json, text: table.text))
            return status.isReady ? 0 : 1
        }
    }

    struct Storage: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the size of each tenant's content, of the store and of the audit log.",
            discussion: "  corbel hub storage")

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let usage = try await context.connected(options) { try await $0.administration.storage() }
            var sizes = usage.registry.sorted { $0.key < $1.key }.map { ("registry of \($0.key)", $0.value) }
            if let store = usage.store { sizes.append(("store", store)) }
            sizes += [("audit log", usage.auditLog), ("free on the disk", usage.diskFree)]
            let table = TextTable(["Item", "Size"], sizes.map { [$0.0, ByteCount.text($0.1)] })
            context.terminal.writeResult(options.output.render(usage.json, text: table.text))
            return 0
        }
    }

    struct Backups: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List, create or verify the backups in the hub's bucket or --backup-dir.",
            discussion: """
                The hub does the work, and continues if the command is interrupted.

                  corbel hub backups
                  corbel hub backups --create
                  corbel hub backups --verify corbel-2026-03-01T01-00-00Z.tar.age
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Flag(name: .customLong("create"), help: "Create a backup first.")
        var createsBackup = false

        @Option(name: .customLong("verify"), help: ArgumentHelp("Verify this backup first.", valueName: "name"))
        var verified: String?

        func validate() throws {
            guard verified != "" else { throw ValidationError("--verify: must not be empty") }
            guard verified == nil || !createsBackup else {
                throw ValidationError("--verify: cannot be used with --create, which verifies the new backup")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let status = try await context.connected(options) { try await finish(with: $0.administration, context) }
            if let job = status.job { context.progress.event(job.summary) }
            if let problem = status.problem { throw UserFacingError(problem) }
            context.warn(ofUnsavedKeyIn: status)
            let rows = status.backups.map {
                [
                    $0.isDamaged ? "\($0.name) (damaged)" : $0.name, $0.time?.rfc3339 ?? "", $0.version,
                    String($0.objects), ByteCount.text($0.size),
                ]
            }
            let table = TextTable(["Name", "Time", "Version", "Objects", "Size"], rows)
            context.terminal.writeResult(options.output.render(status.json, text: table.text))
            return 0
        }

        /// Runs the job that the options ask for, if any, and returns the backups.
        private func finish(with client: AdministrationClient, _ context: CommandContext) async throws -> BackupStatus {
            guard createsBackup || verified != nil else { return try await client.backups() }
            var status: BackupStatus
            do {
                status = try await client.startBackupJob(verifying: verified)
            } catch let error as StatusError where [.conflict, .notFound].contains(error.reason) {
                throw UserFacingError(
                    error.message,
                    hint: error.reason == .notFound ? "run `corbel hub backups` to list the backups" : "")
            }
            guard !waiting.doesNotWait else { return status }
            defer { context.progress.end() }
            let (start, deadline) = (status.job?.startTime, context.time.uptime + waiting.limit)
            while let job = status.job, job.startTime == start, job.isRunning {
                guard context.time.uptime < deadline else {
                    throw UserFacingError(
                        "timed out after \(DurationArgument(waiting.limit)): the hub is \(job.summary)",
                        hint: "the job continues; run `corbel hub backups` to see its progress")
                }
                context.progress.status(job.summary)
                try await context.time.sleep(for: .seconds(1))
                status = try await client.backups()
            }
            guard let job = status.job, job.startTime == start else {
                throw StatusError(.conflict, "the hub has restarted or begun another job; list the backups")
            }
            guard job.failure == nil else { throw StatusError(.internalError, job.summary) }
            return status
        }
    }
}

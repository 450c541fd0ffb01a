import Administration
import ArgumentParser
import Audit
import CorbelAPI
import Effects
import Reports

extension AuditCommand {
    struct Search: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the recorded requests that match, newest first.",
            discussion: """
                A tenant's administrator finds the records of that tenant, a system administrator all. Without \
                --namespace, all projects are searched. Of several hubs, each has only its own records.

                  corbel audit search --outcome denied --since 24h
                  corbel audit search shop-1 --user ada --kind EdgeCluster -n berlin
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "Part of the user, the path, the object's name, the address or the reason.")
        var text = ""

        @Option(help: "The name of the user.")
        var user = ""

        @Option(help: "The verb, such as create, update, patch or delete.")
        var verb = ""

        @Option(help: "A kind or a resource, such as EdgeCluster or edgeclusters.")
        var kind = ""

        @Option(help: "How the request ended.")
        var outcome: AuditEntry.Outcome?

        @Option(help: ArgumentHelp("The earliest time: 2026-03-01T12:00:00Z, or an age such as 2h.", valueName: "time"))
        var since: String?

        @Option(help: ArgumentHelp("The latest time, in the same forms.", valueName: "time"))
        var until: String?

        @Option(help: "Search as the administrators of this tenant do.")
        var tenant: String?

        @Option(help: ArgumentHelp("The maximum number of records.", valueName: "number"))
        var limit = 50

        func validate() throws {
            guard (1...100_000).contains(limit) else {
                throw ValidationError("--limit: \(limit) is not between 1 and 100000")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let query = try query(at: context.time.now)
            let entries = try await context.connected(options) {
                try await search(query, with: $0.administration, progress: context.progress)
            }
            context.progress.end()
            let table = TextTable(["Time", "User", "Verb", "Namespace", "Object", "Code", "Source"], entries.map(row))
            let json: JSONValue = ["items": .array(entries.map(\.json))]
            context.terminal.writeResult(options.output.render(json, text: entries.isEmpty ? "" : table.text))
            if entries.isEmpty { context.progress.event("no record matches") }
            if entries.count == limit { context.progress.event("for older records, raise --limit") }
            return 0
        }

        private func query(at now: Timestamp) throws -> AuditQuery {
            var query = AuditQuery()
            (query.text, query.user, query.verb, query.kind) = (text, user, verb, kind)
            query.outcome = outcome
            query.project = options.namespace ?? ""
            query.tenant = tenant.map { TenantName($0) }
            query.since = try since.map { try Self.time($0, of: "--since", now: now) }
            query.until = try until.map { try Self.time($0, of: "--until", now: now) }
            return query
        }

        private static func time(_ text: String, of option: String, now: Timestamp) throws -> Timestamp {
            if let time = Timestamp(rfc3339: text) { return time }
            if let age = try? DurationArgument(text) { return now - age.duration }
            throw UserFacingError(
                "\(option): \"\(text)\" is neither a time such as 2026-03-01T12:00:00Z nor an age such as 2h")
        }

        private func search(
            _ first: AuditQuery, with client: AdministrationClient, progress: ProgressReporter
        ) async throws -> [AuditEntry] {
            var query = first
            var entries: [AuditEntry] = []
            repeat {
                query.limit = min(limit - entries.count, AuditQuery.limits.upperBound)
                let page = try await client.search(query)
                entries += page.entries
                query.continueToken = page.continueToken
                if let time = page.searchedUntil, entries.count < limit { progress.status("searched back to \(time)") }
            } while entries.count < limit && !query.continueToken.isEmpty
            return entries
        }

        private func row(_ entry: AuditEntry) -> [String] {
            let user = entry.user.isEmpty ? "(outside the tenant)" : entry.user
            return [
                entry.time?.rfc3339 ?? "", entry.impersonatedUser.map { "\(user) as \($0)" } ?? user,
                entry.verb + (entry.isDryRun ? " (dry run)" : ""), entry.namespace ?? "", entry.target,
                String(entry.code), entry.source,
            ]
        }
    }
}

import APIMachinery
import ArgumentParser
import CorbelAPI
import Effects
import Operations
import Reports

/// `corbel scan`.
struct Scan: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Look up upstream's releases, and scan a project's images for known vulnerabilities.",
        discussion: """
            The command downloads the list of releases, and the scanner Grype with its database. It scans the images \
            of all clusters and profiles, and stores the results at the hub, where `corbel profile outdated`, plans, \
            alerts and the console use them. Run it every day. Without internet access, it takes the releases and the \
            database from a bundle that was created with --advisories, and needs `grype` on the PATH.
              corbel scan
              corbel scan --offline
            """)

    @OptionGroup var options: GlobalOptions

    @Flag(help: "Use the releases and the database that the hub has, and do not try upstream.")
    var offline = false

    @Option(
        help: ArgumentHelp("A server that has https://HOST/PATH at URL/HOST/PATH, for all downloads.", valueName: "url")
    )
    var mirror: String?

    func validate() throws { try MirrorOptions.check(mirror, of: "--mirror") }

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            let variables = mirror.map { ["STARTER_MIRROR": $0] } ?? [:]
            var scan = try await ProjectScan(isOffline: offline, variables: variables, connection, context)
            guard try await scan.scan() else {
                throw UserFacingError(
                    "nothing was scanned, because the scanner or its database is missing",
                    hint: "check the network and https_proxy, or see docs/how-to/patch-a-fleet.md for an air gap")
            }
            let status = try await PatchStatus(
                of: connection.namespace, at: connection.server, over: connection.httpClient)
            let text = "\(status.summary)\nFor details, run: corbel profile outdated -n \(connection.namespace)\n"
            context.terminal.writeResult(options.output.render(status.json, text: text))
            return 0
        }
    }
}

extension ProfileCommand {
    /// `corbel profile outdated`.
    struct Outdated: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the newer versions and the known vulnerabilities of what clusters and profiles have.",
            discussion: """
                The command shows what `corbel scan` has last found, and how old that is.
                  corbel profile outdated
                  corbel profile outdated CVE-2026-53488    # which clusters have it?
                """)

        /// The most vulnerabilities in the table, without a search or `-o wide`.
        private static let rowLimit = 20

        @OptionGroup var options: GlobalOptions

        @Argument(help: "Only the vulnerabilities whose ID or package contains this.")
        var search: String?

        func run(in context: CommandContext) async throws -> Int32 {
            let status = try await context.connected(options) {
                try await PatchStatus(of: $0.namespace, search: search ?? "", at: $0.server, over: $0.httpClient)
            }
            let parts = (search == nil ? [versions(status, now: context.time.now)] : []) + [findings(status)]
            let ages = [("Releases read", status.releasesTime), ("Scanner's database built", status.databaseTime)].map {
                "\($0): " + ($1.map { "\(HumanDuration.text(max(context.time.now - $0, .zero))) ago" } ?? "never")
                    + "\n"
            }
            let text = (parts + [ages.joined()]).joined(separator: "\n")
            context.terminal.writeResult(options.output.render(status.json, text: text))
            return 0
        }

        private func versions(_ status: PatchStatus, now: Timestamp) -> String {
            let rows = status.components.map { row -> [String] in
                let end = (row.endOfLife ?? "") + (row.isUnsupported(at: now) ? " (over)" : "")
                return [
                    row.name, row.version, row.patchText, row.newest ?? "", end, list(row.profiles), list(row.clusters),
                ]
            }
            return TextTable(["Component", "Version", "Patch", "Newest", "End of life", "Profiles", "Clusters"], rows)
                .text
        }

        private func findings(_ status: PatchStatus) -> String {
            let shown = isComplete ? status.vulnerabilities : Array(status.vulnerabilities.prefix(Self.rowLimit))
            let rows = shown.map { found -> [String] in
                [
                    found.id, found.severity.rawValue, found.packageText, found.fixes.joined(separator: ", "),
                    list(found.clusters),
                ]
            }
            let table = TextTable(["Vulnerability", "Severity", "Package", "Fixed in", "Clusters"], rows)
            let unscanned = isComplete ? status.unscanned.map { "Not scanned: \(TerminalText.line($0))\n" } : []
            return (rows.isEmpty ? "" : table.text + "\n") + status.summary + "\n" + unscanned.joined()
        }

        private var isComplete: Bool { search != nil || options.output == .wide }

        private func list(_ names: [String]) -> String {
            guard names.count > 3, !isComplete else { return names.joined(separator: ", ") }
            return names.prefix(2).joined(separator: ", ") + " and \(names.count - 2) more"
        }
    }
}

import CorbelAPI
import HTML
import Operations
import Reports
import WebUI

/// The known vulnerabilities of the clusters, and the newer versions of their components.
enum PatchesPage {
    static let routes = [Route.page(Section.patches.path, page)]

    /// The age from which advisories may lack much.
    private static let staleAge = Duration.seconds(7 * 86_400)

    private static func page(_ context: PageContext) async throws -> any Page {
        var cards: [HTML] = []
        let projects = context.selectedProjects
        for project in projects where await context.may("list", ClusterRevision.self, in: project) {
            let status = try await PatchStatus(
                of: project, search: context.query.search, at: PageContext.baseURL, over: context.http)
            guard !status.components.isEmpty else { continue }
            let suffix = projects.count > 1 ? " in \(TenantName.shortName(project))" : ""
            cards += [
                .card("Vulnerabilities\(suffix)") { vulnerabilities(status, in: project, now: context.now) },
                .card("Versions\(suffix)") { versions(status, in: project, now: context.now) },
            ]
        }
        let empty = HTML.emptyState("Nothing to patch", "There is no profile yet.", icon: .shield)
        return BasicPage("Patches", section: .patches, subtitle: "What is vulnerable, and what has a newer version.") {
            cards.isEmpty ? empty : HTML([.filterBar(context.query, search: "Search for a CVE or a package")] + cards)
        }
    }

    private static func vulnerabilities(_ status: PatchStatus, in project: String, now: Timestamp) -> HTML {
        let rows = status.vulnerabilities.map { found -> [HTML] in
            let tone: Tone = found.severity == .critical ? .danger : found.severity == .high ? .warning : .neutral
            return [
                .code(found.id), .badge(found.severity.rawValue, tone), HTML(text: found.packageText),
                found.fixes.isEmpty ? .muted("No fix yet") : HTML(text: found.fixes.joined(separator: ", ")),
                InventoryPage.links(to: found.clusters, in: project, limit: 5),
            ]
        }
        return HTML.stack {
            HTML.paragraph(status.summary)
            if !rows.isEmpty { HTML.table(["Vulnerability", "Severity", "Package", "Fixed in", "Clusters"], rows) }
            if rows.count < status.vulnerabilityCount { HTML.detail("These are the most urgent. Search for others.") }
            if !status.unscanned.isEmpty {
                HTML.disclosure("Images that are not scanned") { HTML.bullets(Array(status.unscanned.prefix(100))) }
            }
            age("The scanner's database was built", status.databaseTime, now: now)
        }
    }

    private static func versions(_ status: PatchStatus, in project: String, now: Timestamp) -> HTML {
        let rows = status.components.map { row -> [HTML] in
            [
                HTML([HTML(text: row.name), .detail(row.profiles.prefix(3).joined(separator: ", "))]),
                .code(row.version),
                row.patch.map { HTML.badge($0, .attention) } ?? .muted(row.patchText), .value(row.newest),
                row.isUnsupported(at: now) ? .badge(row.endOfLife ?? "", .danger) : .value(row.endOfLife),
                InventoryPage.links(to: row.clusters, in: project, limit: 5),
            ]
        }
        return HTML.stack {
            HTML.table(["Component", "Version", "Patch", "Newest", "End of life", "Clusters"], rows)
            HTML.paragraph("`corbel profile upgrade NAME` builds a profile's next version with these patches.")
            age("Upstream's releases were read", status.releasesTime, now: now)
        }
    }

    private static func age(_ event: String, _ time: Timestamp?, now: Timestamp) -> HTML {
        guard let time else { return HTML() }
        let line = HTML("p") { HTML([HTML(text: "\(event) "), .ago(time, now: now), HTML(text: ".")]) }
        return now - time < staleAge ? line : .notice("Run `corbel scan`.", .warning, title: "Outdated") { line }
    }
}

import Audit
import CorbelAPI
import HTML
import WebUI

/// A page of the audit log's records, below the conditions of the search.
struct AuditPage: Page {
    private static let verbs = ["create", "update", "patch", "delete", "get", "list", "post", "put"].map { Choice($0) }
    private static let kinds = Set(ResourceRegistry.hub.definitions.map(\.kind)).sorted().map { Choice($0) }
    private static let outcomes = AuditEntry.Outcome.allCases.map { Choice($0.rawValue) }

    let results: AuditResults
    let query: PageQuery
    let project: String?
    /// The tenants that a system administrator can choose from.
    let tenants: [String]
    let now: Timestamp

    var title: String { "Audit log" }
    var section: Section? { .audit }

    var subtitle: String {
        let scope = project.map { " in the project `\(TenantName.shortName($0))`" } ?? ""
        return "Changes and denied requests\(scope), newest first. Dates are in UTC."
    }

    var content: HTML {
        filters
        HTML.table(results.entries, empty: empty, columns: columns)
        if query["continue"] != nil || !results.continueToken.isEmpty { links }
    }

    private var filters: HTML {
        HTML.filterBar(query, search: "Search the audit log") {
            input("user", "User", type: "text")
            HTML.filter(query, "verb", "Verb", Self.verbs)
            HTML.filter(query, "kind", "Kind", Self.kinds)
            HTML.filter(query, "outcome", "Outcome", Self.outcomes)
            HTML("label", .class("audit-filter")) {
                let state = query["routine"] == "include" ? Attribute("checked") : nil
                HTML(
                    "input", Attribute("type", "checkbox"), Attribute("name", "routine"), Attribute("value", "include"),
                    state)
                HTML.muted("Show plans and hosts' requests")
            }
            if tenants.count > 1 { HTML.filter(query, "tenant", "Tenant", tenants.map { Choice($0) }) }
            HTML.row { HTML([input("from", "From", type: "date"), input("to", "To", type: "date")]) }
        }
    }

    private func input(_ name: String, _ label: String, type: String) -> HTML {
        let value = Attribute("value", query[name] ?? "")
        return HTML("label", .class("audit-filter")) {
            HTML.muted(label)
            HTML("input", Attribute("type", type), Attribute("name", name), value)
        }
    }

    private var empty: HTML {
        guard let time = results.searchedUntil else {
            return .emptyState("No record matches", "Remove a condition, or choose another project.")
        }
        return .emptyState("No record matches so far", "The search has reached \(time). Continue with older records.")
    }

    private var links: HTML {
        let older = query.setting("continue", to: results.continueToken).url
        return HTML.row {
            if query["continue"] != nil { HTML.button("Newest", link: query.setting("continue", to: nil).url) }
            if !results.continueToken.isEmpty { HTML.button("Older", link: older) }
            if let time = results.searchedUntil { HTML.muted("Searched back to \(time)") }
        }
    }

    private var columns: [TableColumn<AuditEntry>] {
        [
            TableColumn("Time") { time(of: $0) }, TableColumn("User") { user(of: $0) },
            TableColumn("Verb") { HTML([HTML(text: $0.verb), .detail($0.isDryRun ? "dry run" : "")]) },
            TableColumn("Object") { object(of: $0) },
            TableColumn("Project") { $0.namespace.map(projectName) ?? HTML.dash },
            TableColumn("Outcome") { outcome(of: $0) },
        ]
    }

    private func object(of entry: AuditEntry) -> HTML { HTML("code", .class("audit-object")) { entry.target } }

    private func time(of entry: AuditEntry) -> HTML {
        entry.time.map { HTML([.ago($0, now: now), .detail($0.dateAndTime)]) } ?? .dash
    }

    private func user(of entry: AuditEntry) -> HTML {
        guard !entry.user.isEmpty else { return .muted("Someone outside this tenant") }
        let impersonation = entry.impersonatedUser.map { "as \(userName($0)), " } ?? ""
        let onlyThisUser = query.setting("continue", to: nil).setting("user", to: entry.user).url
        return HTML([.link(onlyThisUser, userName(entry.user)), .detail(impersonation + entry.source)])
    }

    // Among several tenants, only the full names tell users and projects apart.
    private func userName(_ name: String) -> String { tenants.count > 1 ? name : TenantName.shortName(ofUser: name) }

    private func projectName(_ namespace: String) -> HTML {
        if tenants.count > 1 { return HTML(text: namespace) }
        if TenantName.isSystemNamespace(namespace) { return .muted("Settings") }
        return HTML(text: TenantName.shortName(namespace))
    }

    private func outcome(of entry: AuditEntry) -> HTML {
        switch entry.outcome {
        case .succeeded: .badge("Succeeded", .success)
        case .denied: HTML([.badge("Denied", .danger), .detail("\(entry.code) \(entry.reason)")])
        case .failed: HTML([.badge("Failed", .warning), .detail("\(entry.code) \(entry.reason)")])
        }
    }
}

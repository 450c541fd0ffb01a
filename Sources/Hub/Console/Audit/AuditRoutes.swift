import Administration
import Audit
import CorbelAPI
import WebUI

/// The search in the audit log.
enum AuditRoutes {
    static let all: [Route] = [.page(ConsolePath.audit, page)]

    private static func page(_ context: PageContext) async throws -> any Page {
        let query = context.query
        let search = try AuditQuery { name in
            switch name {
            case "text": query["search"]
            case "routine": query["routine"] ?? (query["user"] == nil ? "exclude" : nil)
            case "project": context.project
            case "since": query["from"].map { $0 + "T00:00:00Z" }
            case "until": query["to"].map { $0 + "T23:59:59Z" }
            default: query[name]
            }
        }
        let results = try await context.administration.search(search)
        let seesAll = await context.isSystemAdministrator
        let tenants = seesAll ? try await context.list(Tenant.self).map(\.name) : []
        return AuditPage(results: results, query: query, project: context.project, tenants: tenants, now: context.now)
    }
}

import APIServer
import CorbelAPI
import WebUI

/// What the layout around a page needs to know about the user.
struct Navigation: Sendable {
    let request: APIRequest
    let projects: [String]
    let project: String?
    let mayReadAudit: Bool
    let isSystemAdministrator: Bool

    init(_ context: PageContext) async {
        request = context.request
        projects = context.projects
        project = context.project
        let (user, authorizer) = (context.user, context.services.authorizer)
        mayReadAudit = await authorizer.allows(
            RequestAttributes(
                user: user, verb: "list", resource: .auditRecords, namespace: context.tenant.systemNamespace))
        isSystemAdministrator = await context.isSystemAdministrator
    }

    var address: PageQuery { PageQuery(path: request.path, request.query) }
    var theme: Theme { HostCookie.theme.value(in: request.cookies).flatMap { Theme(rawValue: $0) } ?? .system }
}

import APIServer
import CorbelAPI
import Effects
import HTML
import WebUI

/// An entry of the sidebar with its routes, of which the first is the page that it leads to.
struct LocalSection: Sendable {
    static let all = [
        OverviewPage.section, NetworkPages.section, HubPages.section, HoldPage.section, ShellPage.section,
        DiagnosticPages.logs,
        DiagnosticPages.audit,
    ]

    /// Returns the sections of a host, which has more of them if it is managed locally.
    static func sections(with hub: (any LocalHubControl)?) -> [LocalSection] {
        guard let hub else { return all }
        var sections = all
        let own = [ClusterPages(hub: hub).section, LinkPages(hub: hub).section, BackupPages(hub: hub).section]
        sections.insert(contentsOf: own, at: 1)
        return sections
    }

    let title: String
    let icon: Icon
    let routes: [LocalRoute]
}

/// A page, and what its form does. The handler checks the session, the permission and the origin, and audits.
struct LocalRoute: Sendable {
    typealias Respond = @Sendable (LocalContext) async throws -> LocalResponse

    /// The server passes cookies only to paths that start with this one.
    static let root = "/host"

    let path: String
    var needsAdministrator = true
    /// Responds to GET. After `submit` has thrown, it shows the form again, with the problems.
    let page: Respond
    /// The name of `submit` in the audit log.
    var action = ""
    var submit: Respond?
}

/// A request of a user who is signed in.
struct LocalContext: Sendable {
    let server: LocalUIServer
    let request: APIRequest
    let account: LocalAccount
    var form = FormState()

    var host: any LocalHost { server.host }
    var now: Timestamp { server.time.now }
    var query: PageQuery { PageQuery(path: request.path, request.query) }

    /// Returns a link that only administrators see.
    func administratorButton(_ label: String, _ path: String, style: ButtonStyle = .small) -> HTML {
        account.isAdministrator ? .button(label, link: path, style: style) : HTML()
    }
}

/// The result of a route.
struct LocalResponse: Sendable {
    enum Body: Sendable {
        case page(title: String, content: HTML)
        case redirect(String)
        /// The browser saves a file that has a name.
        case file(name: String?, type: String, content: [UInt8])
        case largeFile(name: String, content: APIResponse.Content)
    }

    let body: Body
    /// What has been done: the result in the audit log, and the notice after a redirect.
    var notice = ""
    var status = 200
    /// The chunks of one upload would displace all other entries of the audit log.
    var isAudited = true
    var fields: [(name: String, value: String)] = []

    static func page(
        _ title: String, subtitle: String = "", actions: HTML = HTML(), @HTMLBuilder content: () -> HTML
    ) -> LocalResponse {
        let header = PageFrame.header(title, subtitle: subtitle, actions: actions)
        return LocalResponse(body: .page(title: title, content: HTML([header, .stack(content)])))
    }

    static func redirect(_ path: String, notice: String = "") -> LocalResponse {
        LocalResponse(body: .redirect(path), notice: notice, status: 303)
    }

    static func kubeconfig(_ text: String, of name: String) -> LocalResponse {
        let file = name + ".kubeconfig"
        return LocalResponse(
            body: .file(name: file, type: "application/octet-stream", content: Array(text.utf8)),
            notice: "Downloaded \(file).")
    }

    /// Returns the last page before the server goes away for a while.
    static func interruption(_ title: String, _ notice: String, next: String) -> LocalResponse {
        var response = page(title) {
            HTML.notice(notice, .progress)
            HTML.row { HTML.button("Continue", link: next) }
        }
        response.notice = notice
        return response
    }
}

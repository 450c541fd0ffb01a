import APIServer
import CorbelAPI
import Effects
import HTML
import WebUI

/// Turns the result of a route into what the browser gets.
struct LocalLayout {
    private static let frame = PageFrame(
        style: .stylesheet(adding: [Array(".qr-code { width: 12rem; height: 12rem }".utf8)]),
        script: .module(adding: [PackageResources.upload_js]))
    static let assets = [frame.style, frame.script, Asset.icon]
    /// Carries a notice across a redirect.
    private static let noticeCookie = HostCookie(name: "__Host-corbel-local-notice")

    let request: APIRequest
    let sections: [LocalSection]
    var account: LocalAccount?

    func render(_ response: LocalResponse) -> APIResponse {
        var document = APIResponse.Document(status: response.status, contentType: "text/html; charset=utf-8", body: [])
        document.fields = Asset.securityFields + response.fields
        document.fields.append(("cache-control", "no-store"))
        switch response.body {
        case .page(let title, let content):
            let stored = Self.noticeCookie.value(in: request.cookies) ?? ""
            document.body = Self.frame.document(
                title, sidebar: account.map { sidebar(of: $0) },
                notice: PercentEncoding.decode(stored[...], plusIsSpace: false) ?? "",
                main: HTML("main", Attribute("id", "main"), Attribute("tabindex", "-1")) { content })
            if !stored.isEmpty { document.fields.append(("set-cookie", Self.noticeCookie.field(holding: ""))) }
        case .redirect(let path):
            let notice = PercentEncoding.encode(String(repairing: response.notice.utf8.prefix(1000)))
            document.fields.append(("location", path))
            document.fields.append(("set-cookie", Self.noticeCookie.field(holding: notice, lifetime: 60)))
        case .largeFile(let name, var content):
            content.fields = document.fields
            content.fields.append(("content-disposition", "attachment; filename=\"\(name)\""))
            return .content(content)
        case .file(let name, let type, let content):
            (document.contentType, document.body) = (type, content)
            if let name { document.fields.append(("content-disposition", "attachment; filename=\"\(name)\"")) }
        }
        return .document(document)
    }

    private func sidebar(of account: LocalAccount) -> HTML {
        let entries = sections.compactMap { section -> HTML? in
            guard let first = section.routes.first, account.isAdministrator || !first.needsAdministrator else {
                return nil
            }
            let isCurrent = section.routes.contains { $0.path == request.path }
            return PageFrame.entry(section.title, first.path, section.icon, isCurrent)
        }
        return PageFrame.sidebar(suffix: "Host") {
            HTML("nav", Attribute("aria-label", "Sections")) { HTML(entries) }
            PageFrame.menu(.user, "Signed in as", account.name, "user") {
                HTML.button("Sign out", post: LocalHandler.signOutPath, icon: .signOut)
            }
        }
    }
}

extension HTML {
    /// Shows the states of parts, each with its explanation.
    static func lines(_ lines: [LocalStatus.Line]) -> HTML {
        facts { for line in lines { HTML.fact(line.name) { HTML([line.status.badge, .detail(line.status.detail)]) } } }
    }
}

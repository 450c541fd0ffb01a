import APIServer
import CorbelAPI
import Effects
import WebUI

/// The outcome of a route, and how it is sent to the browser.
struct PageResponse: Sendable {
    /// The maximum length of a notice in bytes, so that it fits into a cookie even if each is percent-encoded.
    private static let maxNoticeLength = 1000

    let outcome: Outcome
    let navigation: Navigation

    var response: APIResponse {
        switch outcome.body {
        case .page(let page, let status):
            let stored = HostCookie.notice.value(in: navigation.request.cookies)
            let notice = stored.flatMap { PercentEncoding.decode($0[...], plusIsSpace: false) } ?? ""
            let body = PageLayout(page: page, navigation: navigation).document(notice: notice)
            var document = APIResponse.Document(status: status, contentType: "text/html; charset=utf-8", body: body)
            document.fields = fields(notice: stored == nil ? nil : "")
            if page.isInteractive { document.fields = document.fields.map(Self.allowingLibraries) }
            return .document(document)
        case .redirect(let path, let notice):
            var document = APIResponse.Document(status: 303, contentType: "text/plain; charset=utf-8", body: [])
            document.fields = fields(notice: notice.isEmpty ? nil : notice) + [("location", path)]
            return .document(document)
        case .file(let name, var content):
            // RFC 6266, section 4.3.
            let disposition = "attachment; filename*=UTF-8''" + PercentEncoding.encode(name)
            content.fields = fields(notice: nil) + [("content-disposition", disposition)]
            return .content(content)
        }
    }

    private static func allowingLibraries(_ field: (name: String, value: String)) -> (name: String, value: String) {
        guard field.name == "content-security-policy" else { return field }
        let policy = field.value.replacing("style-src 'self'", with: "style-src 'self' 'unsafe-inline'")
        return (field.name, policy.replacing("img-src 'self'", with: "img-src 'self' data:"))
    }

    /// - Parameter notice: The new content of the notice's cookie; `nil` leaves it alone.
    private func fields(notice: String?) -> [(name: String, value: String)] {
        var cookies = outcome.cookies
        if let notice {
            let text = String(repairing: notice.utf8.prefix(Self.maxNoticeLength))
            cookies.append(HostCookie.notice.field(holding: PercentEncoding.encode(text), lifetime: 60))
        }
        if navigation.request.chosenProject != nil {
            let project = navigation.project ?? ""
            cookies.append(HostCookie.project.field(holding: project, lifetime: HostCookie.preferenceLifetime))
        }
        // The Back button would restore cached pages after a sign-out.
        return Asset.securityFields + [("cache-control", "no-store")] + cookies.map { (name: "set-cookie", value: $0) }
    }
}

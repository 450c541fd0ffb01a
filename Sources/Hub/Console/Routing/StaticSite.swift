import APIServer
import CorbelAPI
public import Effects
import HTML
import WebUI

/// A directory of the release, whose files the hub serves to anybody.
public struct StaticSite: Sendable {
    /// The raw value is the path below which the files are.
    public enum Kind: String, Sendable {
        /// The site that `make docs` builds.
        case documentation = "/docs/"
        /// xterm.js, noVNC and Chart.js.
        case libraries = "/assets/lib/"
    }

    /// The page for a hub without the documentation, and for a file that it lacks.
    static let documentationRoute = Route.get("/docs") { context in
        guard await context.services.documentation?.file("index.html") == nil else {
            return .redirect(Kind.documentation.rawValue)
        }
        let text = "A release has the documentation. In a source tree, `make docs` builds it."
        let page = BasicPage("Documentation", section: nil) {
            HTML.emptyState("This hub has no documentation", text, icon: .book)
        }
        return .page(page, status: 404)
    }

    private static let types = [
        "html": "text/html; charset=utf-8", "css": "text/css", "js": "text/javascript", "json": "application/json",
        "png": "image/png", "svg": "image/svg+xml",
    ]
    /// The documentation's theme has inline scripts and styles. Its files are part of the release, like the program.
    private static let policy =
        "default-src 'self'; script-src 'self' 'unsafe-inline'; style-src 'self' 'unsafe-inline'; "
        + "img-src 'self' data:; form-action 'none'; frame-ancestors 'none'"

    private let kind: Kind
    private let directory: String
    private let files: any FileReader

    /// - Parameter directory: An absolute path, which need not exist.
    public init(_ kind: Kind, directory: String, files: any FileReader) {
        self.kind = kind
        self.directory = directory
        self.files = files
    }

    /// Returns `nil` if the path is not that of a file of the site.
    func response(to path: String) async -> APIResponse? {
        guard path.hasPrefix(kind.rawValue) else { return nil }
        let name = path.dropFirst(kind.rawValue.count) + (path.hasSuffix("/") ? "index.html" : "")
        guard let body = await file(String(name)) else { return nil }
        let type = Self.types[String(name.split(separator: ".").last ?? "")] ?? "text/plain; charset=utf-8"
        var document = APIResponse.Document(contentType: type, body: body)
        document.fields = [
            ("content-security-policy", Self.policy), ("x-content-type-options", "nosniff"),
            ("referrer-policy", "same-origin"), ("cache-control", "max-age=600"),
        ]
        return .document(document)
    }

    private func file(_ name: String) async -> [UInt8]? {
        let segments = name.split(separator: "/", omittingEmptySubsequences: false)
        guard name.utf8.count <= 255, name.allSatisfy(\.isASCII),
            segments.allSatisfy({ $0.wholeMatch(of: #/\w[\w.-]*/#) != nil })
        else { return nil }
        return try? await files.read("\(directory)/\(name)", limit: 16 << 20)
    }
}

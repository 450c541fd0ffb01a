public import APIServer
import Digests

/// A static file that pages load. The files in `Assets` are compiled into the program.
public struct Asset: Sendable {
    /// Restricts pages to their server's own assets, and forbids framing.
    public static let securityFields: [(name: String, value: String)] = [
        (
            "content-security-policy",
            "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self'; "
                + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
        ),
        ("referrer-policy", "same-origin"), ("x-content-type-options", "nosniff"),
    ]

    public static let icon = Asset("icon.svg", "image/svg+xml", [PackageResources.icon_svg])

    /// Returns the stylesheet of the layout and the components, followed by further ones.
    public static func stylesheet(adding parts: [[UInt8]]) -> Asset {
        let shared = [
            PackageResources.console_css, PackageResources.components_css, PackageResources.forms_css,
            PackageResources.hosts_css,
        ]
        return Asset("console.css", "text/css; charset=utf-8", shared + parts)
    }

    /// Returns the script of the layout and the components, followed by further ones, as one module.
    public static func module(adding parts: [[UInt8]]) -> Asset {
        let shared = [PackageResources.console_js, PackageResources.live_js]
        return Asset("console.js", "text/javascript; charset=utf-8", shared + parts)
    }

    public let path: String
    private let contentType: String
    private let content: [UInt8]
    private let version: String

    private init(_ name: String, _ contentType: String, _ parts: [[UInt8]]) {
        path = "/assets/\(name)"
        self.contentType = contentType
        content = Array(parts.joined(separator: [UInt8(ascii: "\n")]))
        version = String(SHA256Digest.hexadecimal(of: content).prefix(12))
    }

    /// The address, which changes with the content.
    public var url: String { "\(path)?v=\(version)" }

    /// - Parameter requested: The version in the request. While hubs are upgraded, it may be that of another hub.
    public func response(version requested: String?) -> APIResponse {
        var document = APIResponse.Document(contentType: contentType, body: content)
        let caching = requested == version ? "public, max-age=31536000, immutable" : "no-store"
        document.fields = Self.securityFields + [("cache-control", caching)]
        return .document(document)
    }
}

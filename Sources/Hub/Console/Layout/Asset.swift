import APIServer
import Digests

/// A static file that pages load. The files in `Assets` are compiled into the program.
struct Asset: Sendable {
    static let style = Asset(
        "console.css", "text/css; charset=utf-8",
        [
            PackageResources.console_css, PackageResources.components_css, PackageResources.forms_css,
            PackageResources.audit_css, PackageResources.clusters_css, PackageResources.diff_css,
            PackageResources.fleet_css, PackageResources.hosts_css, PackageResources.layers_css,
            PackageResources.profiles_css, PackageResources.updates_css,
        ])
    static let script = Asset(
        "console.js", "text/javascript; charset=utf-8",
        [
            PackageResources.console_js, PackageResources.live_js, PackageResources.clusters_js,
            PackageResources.profiles_js,
        ])
    static let icon = Asset("icon.svg", "image/svg+xml", [PackageResources.icon_svg])
    static let all = [style, script, icon]

    let path: String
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
    var url: String { "\(path)?v=\(version)" }

    /// - Parameter requested: The version in the request. While hubs are upgraded, it may be that of another hub.
    func response(version requested: String?) -> APIResponse {
        var document = APIResponse.Document(contentType: contentType, body: content)
        let caching = requested == version ? "public, max-age=31536000, immutable" : "no-store"
        document.fields = PageResponse.securityFields + [("cache-control", caching)]
        return .document(document)
    }
}

/// The static files that pages load.
enum Asset: String, Sendable, CaseIterable {
    case style = "console.css"
    case script = "console.js"

    var contentType: String {
        switch self {
        case .style: "text/css; charset=utf-8"
        case .script: "text/javascript; charset=utf-8"
        }
    }

    var content: [UInt8] {
        switch self {
        case .style: PackageResources.console_css
        case .script: PackageResources.console_js
        }
    }
}

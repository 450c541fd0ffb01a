import APIServer

/// The query parameters of a page.
struct PageQuery: Sendable {
    /// The text that names must contain.
    var search = ""
    /// The namespace whose objects are listed; `nil` for all.
    var project: String?

    init(_ query: [(name: String, value: String)]) {
        for (name, value) in query where !value.isEmpty {
            switch name {
            case "search": search = String(value.prefix(100))
            case "project": project = value
            default: continue
            }
        }
    }
}

extension APIRequest {
    /// The page to open after signing in.
    var destination: String { ConsolePath.destination(query.first { $0.name == "to" }?.value) }
}

import APIServer
import CorbelAPI
import Effects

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

/// The fields of a submitted form (`application/x-www-form-urlencoded`).
struct FormFields: Sendable {
    private let fields: [(name: String, value: String)]

    /// - Throws: `badRequest` if the body is not a form.
    init(_ body: [UInt8]) throws(StatusError) {
        guard let text = String(validating: body, as: UTF8.self) else {
            throw StatusError(.badRequest, "the form is not valid UTF-8")
        }
        fields = try FormEncoding.decode(text)
    }

    subscript(name: String) -> String? { fields.first { $0.name == name }?.value }

    var destination: String { ConsolePath.destination(self["to"]) }
}

extension APIRequest {
    /// The page to open after signing in.
    var destination: String { ConsolePath.destination(query.first { $0.name == "to" }?.value) }
}

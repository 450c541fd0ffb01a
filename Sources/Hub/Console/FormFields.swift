import APIServer
import CorbelAPI
import Effects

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

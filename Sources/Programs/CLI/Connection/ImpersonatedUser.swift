import APIMachinery
import CorbelAPI
import Effects

/// The user that a kubeconfig's user acts as: `as`, with `as-groups`, `as-uid` and `as-user-extra`.
struct ImpersonatedUser: Hashable {
    private static let fields: [(String, Schema)] = [
        ("as", Schema(.string)), ("as-groups", .array("", of: Schema(.string))), ("as-uid", Schema(.string)),
        ("as-user-extra", .map("", of: .array("", of: Schema(.string)))),
    ]

    let name: String
    /// The headers that every request needs, the same as client-go's.
    let headers: [HTTPRequest.Header]

    /// Reads the fields of a kubeconfig's user; returns `nil` if it has none of them.
    ///
    /// - Throws: ``CommandFailure`` for invalid fields. If they were ignored, commands might have wider rights.
    init?(json: JSONValue, of user: String) throws {
        for (field, schema) in Self.fields {
            let problems = json[field].map { schema.validate($0, old: nil, at: field) } ?? []
            guard let problem = problems.first else { continue }
            throw CommandFailure("the kubeconfig's user \"\(user)\" has an invalid field: \(problem)")
        }
        var headers = (json["as-groups"]?.stringList ?? []).map { HTTPRequest.Header("Impersonate-Group", $0) }
        if let uid = json["as-uid"]?.stringValue, !uid.isEmpty {
            headers.append(HTTPRequest.Header("Impersonate-Uid", uid))
        }
        for (key, values) in json["as-user-extra"]?.objectValue ?? [:] {
            headers += (values.stringList ?? []).map {
                HTTPRequest.Header("Impersonate-Extra-\(PercentEncoding.encode(key))", $0)
            }
        }
        guard let name = json["as"]?.stringValue, !name.isEmpty else {
            if headers.isEmpty { return nil }
            throw CommandFailure(
                "the kubeconfig's user \"\(user)\" has `as-groups`, `as-uid` or `as-user-extra`, but not `as`",
                hint: "name the user to act as in `as`, or remove the other fields")
        }
        self.name = name
        self.headers = [HTTPRequest.Header("Impersonate-User", name)] + headers
    }
}

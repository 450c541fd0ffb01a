import APIMachinery
import CorbelAPI
import Effects
import Reports

/// The impersonation settings of a kubeconfig's user: `as`, with `as-groups`, `as-uid` and `as-user-extra`.
struct ImpersonatedUser: Hashable {
    private static let fields: [(String, Schema)] = [
        ("as", Schema(.string)), ("as-groups", .array("", of: Schema(.string))), ("as-uid", Schema(.string)),
        ("as-user-extra", .map("", of: .array("", of: Schema(.string)))),
    ]

    let name: String
    /// The `Impersonate-*` headers, as client-go sends them.
    let headers: [HTTPRequest.Header]

    /// Reads the fields of a kubeconfig's user; returns `nil` if it has none of them.
    ///
    /// - Throws: ``UserFacingError`` for invalid fields. Ignoring them could grant more permissions than intended.
    init?(json: JSONValue, of user: String) throws {
        for (field, schema) in Self.fields {
            let problems = json[field].map { schema.validate($0, old: nil, at: field) } ?? []
            guard let problem = problems.first else { continue }
            throw UserFacingError("the kubeconfig's user \"\(user)\" has an invalid field: \(problem)")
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
            throw UserFacingError(
                "the kubeconfig's user \"\(user)\" has `as-groups`, `as-uid` or `as-user-extra`, but not `as`",
                hint: "name the user to impersonate in `as`, or remove the other fields")
        }
        self.name = name
        self.headers = [HTTPRequest.Header("Impersonate-User", name)] + headers
    }
}

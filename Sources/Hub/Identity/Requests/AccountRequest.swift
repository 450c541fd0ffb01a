import APIServer
import Accounts
import CorbelAPI

/// A request to `AccountAPI`.
struct AccountRequest: Sendable {
    private static let bodyLimit = 64 << 10

    let method: String
    let resource: String
    /// Empty for a collection.
    let name: String
    let tenant: TenantName
    let user: UserInfo
    let origin: Credentials.Origin
    let body: JSONValue

    /// - Throws: `notFound` unless the path has the form of a system namespace's, whether or not that exists.
    init(_ request: APIRequest) throws {
        // Browsers send client certificates on behalf of any page, and the body's media type is not checked.
        guard !request.isCrossOrigin else { throw StatusError(.forbidden, "cross-origin requests are not allowed") }
        let info = RequestInfo(request)
        tenant = TenantName(ofProject: info.namespace)
        guard info.version == "v1alpha1", info.namespace == tenant.systemNamespace, info.subresource.isEmpty else {
            throw Self.noSuchPath
        }
        // The parser's error is left out, because it may quote a password.
        guard request.body.count <= Self.bodyLimit,
            let body = request.body.isEmpty ? JSONValue.null : try? JSONValue(parsing: request.body)
        else { throw StatusError(.badRequest, "the body must be a JSON document of at most \(Self.bodyLimit) bytes") }
        self.body = body
        method = request.method
        resource = info.resource
        name = info.name
        user = request.user
        origin = Credentials.Origin(source: request.source, userAgent: request.userAgent)
    }

    static let noSuchPath = StatusError(.notFound, "the server could not find the requested resource")

    /// Returns a text in the body; empty if it is absent.
    subscript(field: String) -> String { body[field]?.stringValue ?? "" }

    /// The caller as credentials name their holder; `nil` if the caller belongs to another tenant.
    var holder: (name: String, uid: String)? {
        TenantName(ofUser: user.name) == tenant ? (TenantName.shortName(ofUser: user.name), user.uid) : nil
    }

    /// The API key or the session with which the caller was authenticated.
    var credential: CredentialID? { CredentialID(extra: user.extra) }

    /// The name of the caller's session, if that is the credential.
    var session: String? { credential.flatMap { $0.kind == .session ? $0.name : nil } }
}

public import CorbelAPI
public import Effects

/// A request, independent of any transport.
public struct APIRequest: Sendable {
    /// Returns the next chunk of a body; `nil` at its end. Only the task that handles the request may call it.
    public typealias StreamedBody = @Sendable () async throws -> [UInt8]?

    /// The paths of the OCI distribution API. Their requests have ``fields`` and a ``streamedBody``, and may carry a
    /// token as the password of Basic authentication.
    public static let registryPrefix = "/v2/"

    /// The header fields with which a client and Kubernetes agree on WebSocket or SPDY.
    public static let upgradeFields: Set = [
        "upgrade", "sec-websocket-accept", "sec-websocket-key", "sec-websocket-protocol", "sec-websocket-version",
        "x-stream-protocol-version",
    ]

    /// The HTTP method in upper case.
    public var method: String
    /// The path without the query, percent-decoded, such as `/api/v1/namespaces/default`.
    public var path: String { didSet { segments = Self.segments(of: path) } }
    /// The segments of the path. Empty ones are left out, so a trailing slash makes no difference.
    private(set) var segments: [String]
    /// The query parameters, decoded and in order.
    public var query: [(name: String, value: String)]
    public var accept: String
    public var contentType: String
    public var userAgent: String
    public var body: [UInt8]
    /// A body of any length, in place of ``body``. The client waits until the handler reads it.
    public var streamedBody: StreamedBody?
    /// The header field `range`; in a request to the registry also `content-range` and `cache-control`; and in one to
    /// switch protocols, the ``upgradeFields``.
    public var fields: [(name: String, value: String)] = []
    public var user: UserInfo
    /// The identity to impersonate, from the `Impersonate-*` headers. ``ImpersonationHandler`` applies or rejects it.
    public var impersonation: Impersonation?
    /// The address that the request came from; empty if there is none.
    public var source: String
    /// Parses YAML; `nil` if the server cannot. A body is only read once the request is authorized.
    var readYAML: (@Sendable (String) throws -> JSONValue)?
    /// The header `If-None-Match`: the entity tags of what the client already has.
    public var ifNoneMatch = ""
    /// Whether a browser sent the request on behalf of a page of another site.
    public var isCrossOrigin = false
    /// Whether a browser sent the request for no page: for a bookmark, or for a link in another program.
    public var isOpenedDirectly = false
    /// The host and the port that the client has addressed.
    public var authority = ""
    /// The path and the query as they were sent, if the request is for the origin of a site's web service. Such a
    /// request is anonymous, and has all its header fields in ``fields``.
    public var serviceTarget: String?
    /// The `Cookie` headers of a request for the console.
    public var cookies: [String] = []
    /// The content of ``SignInCookie``; empty if the browser has not started to sign in.
    public var signInCookie: String { SignInCookie.content(in: cookies) }

    public init(
        method: String, path: String, query: [(name: String, value: String)] = [], accept: String = "",
        contentType: String = "", userAgent: String = "", body: [UInt8] = [], user: UserInfo,
        impersonation: Impersonation? = nil, source: String = ""
    ) {
        self.method = method
        self.path = path
        segments = Self.segments(of: path)
        self.query = query
        self.accept = accept
        self.contentType = contentType
        self.userAgent = userAgent
        self.body = body
        self.user = user
        self.impersonation = impersonation
        self.source = source
    }

    private static func segments(of path: String) -> [String] {
        var segments: [String] = []
        segments.reserveCapacity(8)
        var rest = path.utf8[...]
        while let start = rest.firstIndex(where: { $0 != UInt8(ascii: "/") }) {
            let end = rest[start...].firstIndex(of: UInt8(ascii: "/")) ?? rest.endIndex
            segments.append(String(Substring(rest[start..<end])))
            rest = rest[end...]
        }
        return segments
    }

    /// Returns the value of one of ``fields``, whose name is in lower case.
    public func header(_ name: String) -> String? { fields.first { $0.name == name }?.value }

    /// Returns the first value of a query parameter; `nil` if it is absent or empty.
    public func parameter(_ name: String) -> String? {
        query.first { $0.name == name }.flatMap { $0.value.isEmpty ? nil : $0.value }
    }

    /// Returns a Boolean query parameter, as Kubernetes reads it: everything except `false` and `0` is true,
    /// including an empty value, as in `?watch`. Returns `nil` if the parameter is absent.
    func optionalFlag(_ name: String) -> Bool? {
        query.first { $0.name == name }.map { $0.value != "0" && $0.value.lowercased() != "false" }
    }

    func flag(_ name: String) -> Bool { optionalFlag(name) ?? false }

    func number(_ name: String) throws -> Int {
        guard let text = parameter(name) else { return 0 }
        guard let number = Int(text), number >= 0 else {
            throw StatusError(.badRequest, "query parameter \(name): \"\(text)\" is not a number of 0 or more")
        }
        return number
    }
}

/// The user who sends a request, as authenticated by the transport.
public struct UserInfo: Sendable, Hashable {
    public var name: String
    public var groups: [String]
    public var uid: String
    /// Further attributes of the user; for an impersonated user, those of the `Impersonate-Extra-*` headers.
    public var extra: [String: [String]]

    public init(name: String, groups: [String], uid: String = "", extra: [String: [String]] = [:]) {
        self.name = name
        self.groups = groups
        self.uid = uid
        self.extra = extra
    }

    public static let anonymous = UserInfo(name: "system:anonymous", groups: [unauthenticatedGroup])

    public static let authenticatedGroup = "system:authenticated"
    public static let unauthenticatedGroup = "system:unauthenticated"

    /// Whether the user is not authenticated.
    public var isAnonymous: Bool { groups.contains(Self.unauthenticatedGroup) }

    /// The only path below which the user's credential is valid, without a trailing slash; `nil` for any path.
    public var scope: String? {
        get { extra["corbel.dev/scope"]?.first }
        set { extra["corbel.dev/scope"] = newValue.map { [$0] } }
    }

    /// Whether the user's credential allows only reading at a site, whatever the user's role is.
    public var isReadOnly: Bool {
        get { extra["corbel.dev/read-only"] != nil }
        set { extra["corbel.dev/read-only"] = newValue ? ["true"] : nil }
    }

    /// Whether the user may do everything.
    var isMaster: Bool { groups.contains(Self.mastersGroup) }

    /// Kubernetes' group of users who may do everything.
    public static let mastersGroup = "system:masters"
}

/// The destination of a stream: the lines of a watch, or the parts of a long list.
public protocol LineWriter {
    /// Sends a batch of lines. Returns when the transport has accepted them, so a slow client only slows down
    /// its own watch.
    func write(_ lines: [[UInt8]]) async throws

    /// Calls `body` when the client disconnects. A watch without events would not notice otherwise.
    func whenDisconnected(_ body: @escaping @Sendable () -> Void)
}

/// The response to a request.
public enum APIResponse: Sendable {
    /// A whole document.
    case document(Document)
    /// A document that is produced while it is sent: a watch, or a long list. The transport runs `produce` in the task
    /// of the request. A `CancellationError` ends the document as if it were complete, because cancellation is how a
    /// watch normally ends.
    case stream(contentType: String, produce: @Sendable (any LineWriter) async throws -> Void)
    /// Content that is too large to hold in memory. It is read as the transport sends it.
    case content(Content)

    public struct Content: Sendable {
        public var status = 200
        /// Further header fields, with their names in lower case.
        public var fields: [(name: String, value: String)] = []
        public var contentType: String
        public var length: Int64
        /// Returns the next bytes; `offset` is the number of those returned before. An empty result, or an error,
        /// ends the response before its full length.
        public var read: @Sendable (_ offset: Int64) async throws -> [UInt8]

        public init(
            contentType: String, length: Int64, read: @escaping @Sendable (_ offset: Int64) async throws -> [UInt8]
        ) {
            self.contentType = contentType
            self.length = length
            self.read = read
        }
    }

    public struct Document: Sendable {
        public var status: Int
        public var contentType: String
        public var body: [UInt8]
        /// Human-readable texts for the `Warning` header.
        public var warnings: [String]
        public var retryAfter: Duration?
        /// Kubernetes' reason for a failure. It is here for the audit log; clients read it in the body.
        public var reason = ""
        /// The name of the object that was written, if it is known.
        public var objectName = ""
        /// The user who has signed in with this request, whom the audit log names in place of its anonymous sender.
        public var signedInUser: UserInfo?
        /// The methods that the path supports, for the `Allow` header of a 405 response.
        public var allowedMethods: [String] = []
        /// Identifies this version of the content at its address, without quotes; empty if there is no entity tag.
        public var entityTag = ""
        /// Further header fields, with their names in lower case.
        public var fields: [(name: String, value: String)] = []
        /// With the status 101: serves the client's connection in the protocol that ``fields`` name.
        public var upgrade: (@Sendable (ByteConnection) async throws -> Void)?

        public init(
            status: Int = 200, contentType: String = "application/json", body: [UInt8], warnings: [String] = [],
            retryAfter: Duration? = nil
        ) {
            self.status = status
            self.contentType = contentType
            self.body = body
            self.warnings = warnings
            self.retryAfter = retryAfter
        }
    }

    static func json(
        _ json: JSONValue, status: Int = 200, contentType: String = "application/json", warnings: [String] = [],
        objectName: String = ""
    ) -> APIResponse {
        var document = Document(status: status, contentType: contentType, body: json.encoded, warnings: warnings)
        document.objectName = objectName
        return .document(document)
    }

    public static func failure(_ error: StatusError) -> APIResponse {
        var document = Document(status: error.code, body: error.json.encoded, retryAfter: error.retryAfter)
        document.reason = error.reason.rawValue
        return .document(document)
    }
}

extension APIResponse {
    /// Returns the response of `respond`, or its error as a `Status`.
    public static func catching(_ respond: () async throws -> APIResponse) async -> APIResponse {
        do {
            return try await respond()
        } catch {
            return .failure(error as? StatusError ?? StatusError(.internalError, "unexpected error: \(error)"))
        }
    }
}

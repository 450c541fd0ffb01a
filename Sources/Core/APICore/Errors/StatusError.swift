/// The only error type that clients and stores throw, besides `CancellationError`: Kubernetes' `Status` of a failure.
///
/// Callers branch on ``reason``; ``message`` is for display. Foreign errors are mapped to this type once, in the
/// adapter that receives them.
public struct StatusError: Error, Sendable, Hashable {
    /// The reason for a failure, with the values of Kubernetes' `metav1.StatusReason`.
    public enum Reason: String, Sendable, Hashable, CaseIterable {
        case badRequest = "BadRequest"
        case unauthorized = "Unauthorized"
        case forbidden = "Forbidden"
        case notFound = "NotFound"
        case methodNotAllowed = "MethodNotAllowed"
        case notAcceptable = "NotAcceptable"
        case alreadyExists = "AlreadyExists"
        case conflict = "Conflict"
        case gone = "Gone"
        case expired = "Expired"
        case requestEntityTooLarge = "RequestEntityTooLarge"
        case unsupportedMediaType = "UnsupportedMediaType"
        case invalid = "Invalid"
        case tooManyRequests = "TooManyRequests"
        case internalError = "InternalError"
        case serviceUnavailable = "ServiceUnavailable"
        case timeout = "Timeout"

        /// The HTTP status code for the reason.
        public var code: Int {
            switch self {
            case .badRequest: 400
            case .unauthorized: 401
            case .forbidden: 403
            case .notFound: 404
            case .methodNotAllowed: 405
            case .notAcceptable: 406
            case .alreadyExists, .conflict: 409
            case .gone, .expired: 410
            case .requestEntityTooLarge: 413
            case .unsupportedMediaType: 415
            case .invalid: 422
            case .tooManyRequests: 429
            case .internalError: 500
            case .serviceUnavailable: 503
            case .timeout: 504
            }
        }
    }

    /// One cause of a failure: a field and the problem with it (`metav1.StatusCause`).
    public struct Cause: Sendable, Hashable {
        /// `FieldValueInvalid`, `FieldValueRequired`, `FieldManagerConflict`, …
        public var reason: String
        public var message: String
        /// The path of the field, such as `spec.pools[0].name`; empty if the cause concerns no field.
        public var field: String

        public init(reason: String, message: String, field: String = "") {
            self.reason = reason
            self.message = message
            self.field = field
        }
    }

    public var reason: Reason
    public var message: String
    public var causes: [Cause]
    /// The object of the request, as far as it is known.
    public var group: String
    public var kind: String
    public var name: String
    /// How long the client should wait before it retries.
    public var retryAfter: Duration?
    /// A token that continues a list whose next page has expired, with the current state of the store.
    public var continueToken = ""
    /// Why the client could not communicate with the server; `nil` if the error is the server's own response.
    public var connectionFailure: ConnectionFailure?

    public init(
        _ reason: Reason, _ message: String, causes: [Cause] = [], group: String = "", kind: String = "",
        name: String = "", retryAfter: Duration? = nil
    ) {
        self.reason = reason
        self.message = message
        self.causes = causes
        self.group = group
        self.kind = kind
        self.name = name
        self.retryAfter = retryAfter
    }

    public var code: Int { reason.code }

    /// Whether the same request may succeed later without any change.
    public var isTransient: Bool {
        switch reason {
        case .tooManyRequests, .serviceUnavailable, .timeout, .internalError: true
        default: false
        }
    }
}

extension StatusError {
    /// The reason why a client cannot communicate with a server, as far as the client can tell.
    public enum ConnectionFailure: Sendable, Hashable {
        /// Nothing listens there.
        case refused
        /// No response came in time.
        case timedOut
        /// The host name has no address.
        case unknownHost
        /// The server's certificate is not from a trusted CA, or is for another name.
        case untrustedServer
        /// The server refuses the client's certificate, because it has expired.
        case expiredCertificate
        /// The server closed the connection before it responded. Over HTTP/2, this is the only sign of a client
        /// certificate that the server refuses.
        case closed
        /// The TLS handshake failed, with the message of the TLS library.
        case tls(String)
        /// Any other failure, with the message of the transport.
        case other(String)
    }
}

extension StatusError: CustomStringConvertible {
    public var description: String { message }
}

extension StatusError {
    /// The `Status` object (`v1`, kind `Status`) with which a server responds.
    public var json: JSONValue {
        var status: JSONValue = [
            "kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Failure",
            "message": .string(message), "reason": .string(reason.rawValue), "code": JSONValue(code),
        ]
        var details: JSONValue = [:]
        if !name.isEmpty { details["name"] = .string(name) }
        if !group.isEmpty { details["group"] = .string(group) }
        if !kind.isEmpty { details["kind"] = .string(kind) }
        if !causes.isEmpty { details["causes"] = .array(causes.map(\.json)) }
        if let retryAfter { details["retryAfterSeconds"] = .integer(max(1, retryAfter.secondsRoundedUp)) }
        if details != [:] { status["details"] = details }
        if !continueToken.isEmpty { status["metadata", "continue"] = .string(continueToken) }
        return status
    }

    /// Reads a `Status` object. Without a known reason, the reason follows from the status code.
    public init(json: JSONValue) {
        let code = json["code"]?.intValue ?? 500
        let reason = json["reason"]?.stringValue.flatMap(Reason.init(rawValue:)) ?? Reason(statusCode: code)
        let details = json["details"]
        self.init(
            reason, json["message"]?.stringValue ?? "the server returned \(code) without a message",
            causes: (details?["causes"]?.arrayValue ?? []).map(Cause.init(json:)),
            group: details?["group"]?.stringValue ?? "", kind: details?["kind"]?.stringValue ?? "",
            name: details?["name"]?.stringValue ?? "",
            // Capped at one day, so that it can be added to any time without overflow.
            retryAfter: details?["retryAfterSeconds"]?.intValue.map { .seconds(min(max($0, 0), 86_400)) })
        continueToken = json["metadata", "continue"]?.stringValue ?? ""
    }
}

extension StatusError.Reason {
    /// Creates the reason for an HTTP status code. 409 has two reasons; the milder one, `conflict`, makes the caller
    /// read again. An unknown code blames the caller if it is a 4xx, and otherwise the server.
    fileprivate init(statusCode code: Int) {
        let known = code == 409 ? .conflict : Self.allCases.first { $0.code == code }
        self = known ?? ((400..<500).contains(code) ? .badRequest : .internalError)
    }
}

extension Duration {
    /// The duration in whole seconds, rounded up.
    fileprivate var secondsRoundedUp: Int64 {
        let (seconds, attoseconds) = components
        return attoseconds > 0 ? seconds + 1 : seconds
    }
}

extension StatusError.Cause {
    var json: JSONValue {
        var json: JSONValue = ["reason": .string(reason), "message": .string(message)]
        if !field.isEmpty { json["field"] = .string(field) }
        return json
    }

    init(json: JSONValue) {
        self.init(
            reason: json["reason"]?.stringValue ?? "", message: json["message"]?.stringValue ?? "",
            field: json["field"]?.stringValue ?? "")
    }
}

extension StatusError {
    public static func notFound(_ resource: GroupResource, _ name: String) -> StatusError {
        StatusError(
            .notFound, "\(resource) \"\(name)\" not found", group: resource.group, kind: resource.resource, name: name)
    }

    public static func alreadyExists(_ resource: GroupResource, _ name: String) -> StatusError {
        StatusError(
            .alreadyExists, "\(resource) \"\(name)\" already exists", group: resource.group, kind: resource.resource,
            name: name)
    }

    public static func conflict(_ resource: GroupResource, _ name: String, _ why: String) -> StatusError {
        StatusError(
            .conflict, "Operation cannot be fulfilled on \(resource) \"\(name)\": \(why)", group: resource.group,
            kind: resource.resource, name: name)
    }

    public static func forbidden(_ resource: GroupResource, _ name: String, _ why: String) -> StatusError {
        StatusError(
            .forbidden, "\(resource) \"\(name)\" is forbidden: \(why)", group: resource.group, kind: resource.resource,
            name: name)
    }

    /// The maximum number of fields that an error names. A request body can have hundreds of thousands of invalid
    /// ones, at a few bytes each.
    private static let namedProblems = 100

    /// Returns the error for an object with invalid fields, in the form that kubectl prints well: one line that names
    /// the fields.
    public static func invalid(_ kind: GroupKind, _ name: String, _ problems: [FieldError]) -> StatusError {
        let named = problems.prefix(namedProblems)
        let rest = problems.count > named.count ? ["and \(problems.count - named.count) more"] : []
        let list = named.map(\.description) + rest
        let text = list.count == 1 ? list[0] : "[\(list.joined(separator: ", "))]"
        return StatusError(
            .invalid, "\(kind) \"\(name)\" is invalid: \(text)", causes: named.map(\.cause), group: kind.group,
            kind: kind.kind, name: name)
    }
}

extension StatusError {
    /// Creates the error `invalid` for data that may be intact, but needs another key or another release.
    public init(unsupported message: String) {
        self.init(.invalid, message, causes: [Cause(reason: FieldError.Reason.notSupported.rawValue, message: message)])
    }

    /// Whether the error was created with ``init(unsupported:)``, or has a field with an unsupported value.
    public var isUnsupported: Bool { causes.contains { $0.reason == FieldError.Reason.notSupported.rawValue } }
}

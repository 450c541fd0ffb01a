public import CorbelAPI

/// What a site's API server responds to the dry run of an object.
public enum DryRunVerdict: Sendable, Hashable {
    case accepted
    case refused(String)
    /// The kind or the namespace does not exist.
    case notFound(String)
    /// The server, or one of its webhooks, has failed.
    case unknown

    /// The path at the hub through which a control-plane host receives objects and returns verdicts.
    public static let path = "/dry-runs/v1alpha1/exchange"
    /// The maximum length of a message in bytes.
    private static let messageLimit = 600

    public init(_ error: StatusError) {
        let message = Self.excerpt(of: error.message)
        // Server-side apply reports an object that does not fit its schema as an internal error.
        let violatesSchema = message.hasPrefix("failed to create typed patch object")
        self =
            switch error.reason {
            case .notFound: .notFound(message)
            case .invalid, .badRequest, .forbidden, .requestEntityTooLarge: .refused(message)
            default: violatesSchema ? .refused(message) : .unknown
            }
    }

    /// Reads what a host has sent, which is not trusted to be short or printable.
    public init(json: JSONValue) {
        if let message = json["refused"]?.stringValue {
            self = .refused(Self.excerpt(of: message))
        } else if let message = json["notFound"]?.stringValue {
            self = .notFound(Self.excerpt(of: message))
        } else {
            self = json == true ? .accepted : .unknown
        }
    }

    /// `true`, `{refused: message}`, `{notFound: message}` or `null`.
    public var json: JSONValue {
        switch self {
        case .accepted: true
        case .refused(let message): ["refused": .string(message)]
        case .notFound(let message): ["notFound": .string(message)]
        case .unknown: .null
        }
    }

    /// Returns a message from a site in a form that is short and printable.
    static func excerpt(of message: String) -> String {
        let space = UInt8(ascii: " ")
        return String(repairing: message.utf8.prefix(messageLimit).map { max($0, space) })
    }
}

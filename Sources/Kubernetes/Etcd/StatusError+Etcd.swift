public import APICore
import ResourceStore

extension StatusError {
    /// Converts an error of etcd's gateway. The body has gRPC's code and etcd's text (`api/v3rpc/rpctypes/error.go`).
    /// No other code converts these errors.
    public init(etcd body: JSONValue, status: Int) {
        let text = body["error"]?.stringValue ?? body["message"]?.stringValue ?? "no message"
        let retry = Duration.seconds(1)
        switch (GRPCCode(rawValue: body["code"]?.intValue ?? 0), text) {
        case (.outOfRange, let text) where text.contains("compacted"):
            self = .revisionTooOld()
        case (.outOfRange, _):
            self.init(
                .timeout, "Too large resource version: \(text)",
                causes: [Cause(reason: "ResourceVersionTooLarge", message: "Too large resource version")],
                retryAfter: retry)
        case (.invalidArgument, let text) where text.contains("too large"):
            self.init(.requestEntityTooLarge, "the object exceeds etcd's size limit (--max-request-bytes)")
        case (.resourceExhausted, let text) where text.contains("space"):
            self.init(.serviceUnavailable, "etcd's database is full: \(text)", retryAfter: .seconds(10))
        case (.resourceExhausted, _):
            self.init(.tooManyRequests, "etcd: \(text)", retryAfter: retry)
        case (.unauthenticated, _), (.permissionDenied, _):
            self.init(.serviceUnavailable, "etcd rejects the credentials of this server: \(text)")
        case (.unavailable, _), (.deadlineExceeded, _):
            // The request may have been applied, so only the caller can decide to retry.
            self.init(.serviceUnavailable, "etcd: \(text)")
        default:
            self.init(
                status >= 500 ? .serviceUnavailable : .internalError, "etcd responded with status \(status): \(text)")
        }
    }
}

/// The codes of gRPC that etcd uses (`https://grpc.io/docs/guides/status-codes/`).
private enum GRPCCode: Int {
    case invalidArgument = 3
    case deadlineExceeded = 4
    case permissionDenied = 7
    case resourceExhausted = 8
    case outOfRange = 11
    case unavailable = 14
    case unauthenticated = 16
}

import CorbelAPI

/// The error for a method that a path does not support. It lists the supported methods (RFC 9110, section 15.5.6).
struct MethodNotAllowed: Error {
    var allowed: [String]
    var message = "the server does not allow this method on the requested resource"

    /// For read-only documents.
    static let readOnly = MethodNotAllowed(allowed: ["GET", "HEAD"])

    var response: APIResponse {
        let error = StatusError(.methodNotAllowed, message)
        var document = APIResponse.Document(status: error.code, body: error.json.encoded)
        document.reason = error.reason.rawValue
        document.allowedMethods = allowed
        return .document(document)
    }
}

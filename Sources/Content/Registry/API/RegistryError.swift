import APIServer
import CorbelAPI

/// A failure as the OCI distribution specification reports it ("Error Codes").
struct RegistryError: Error {
    enum Code: String {
        case blobUnknown = "BLOB_UNKNOWN"
        case uploadInvalid = "BLOB_UPLOAD_INVALID"
        case uploadUnknown = "BLOB_UPLOAD_UNKNOWN"
        case digestInvalid = "DIGEST_INVALID"
        case manifestBlobUnknown = "MANIFEST_BLOB_UNKNOWN"
        case manifestInvalid = "MANIFEST_INVALID"
        case manifestUnknown = "MANIFEST_UNKNOWN"
        case nameInvalid = "NAME_INVALID"
        case nameUnknown = "NAME_UNKNOWN"
        case sizeInvalid = "SIZE_INVALID"
        case unauthorized = "UNAUTHORIZED"
        case denied = "DENIED"
        case unsupported = "UNSUPPORTED"
        case tooManyRequests = "TOOMANYREQUESTS"
        /// Not in the specification, which has no code for a failure of the server.
        case unknown = "UNKNOWN"
    }

    var status: Int
    var code: Code
    var message: String
    var fields: [(name: String, value: String)]

    init(_ status: Int, _ code: Code, _ message: String, fields: [(name: String, value: String)] = []) {
        (self.status, self.code, self.message, self.fields) = (status, code, message, fields)
    }

    init(_ error: StatusError) {
        let codes: [StatusError.Reason: Code] = [
            .unauthorized: .unauthorized, .forbidden: .denied, .notFound: .nameUnknown, .methodNotAllowed: .unsupported,
            .tooManyRequests: .tooManyRequests, .requestEntityTooLarge: .sizeInvalid, .badRequest: .unsupported,
        ]
        self.init(error.code, codes[error.reason] ?? .unknown, error.message)
        if let delay = error.retryAfter { fields.append(("retry-after", "\(max(1, delay.components.seconds))")) }
        if error.reason == .unauthorized { fields.append(("www-authenticate", "Basic realm=\"corbel\"")) }
    }

    var response: APIResponse {
        let json: JSONValue = ["errors": [["code": .string(code.rawValue), "message": .string(message)]]]
        var document = APIResponse.Document(status: status, body: json.encoded)
        document.reason = code.rawValue
        document.fields = fields + [RegistryHandler.versionField]
        return .document(document)
    }
}

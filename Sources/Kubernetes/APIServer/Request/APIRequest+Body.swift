import APIMachinery
import CorbelAPI

extension APIRequest {
    /// Returns the body as JSON, whatever format it was sent in.
    ///
    /// - Throws: `unsupportedMediaType` for an unknown format, `badRequest` for a malformed body or duplicate fields.
    func document() throws -> JSONValue {
        var duplicates: [String] = []
        let document = try document(&duplicates)
        guard let field = duplicates.first else { return document }
        throw StatusError(.badRequest, "the body contains the field \"\(field)\" more than once")
    }

    /// Returns the body as JSON, and collects the paths of duplicate fields.
    func document(_ duplicates: inout [String]) throws -> JSONValue {
        let name = mediaType
        if name == ProtobufBody.mediaType { return try ProtobufBody.decode(body) }
        if let document = try documentInYAML(name) { return document }
        let isApply = name == PatchType.apply.rawValue
        guard name.hasSuffix("json") || isApply else { throw Self.unsupported(name) }
        do {
            var limits = JSONLimits()
            limits.requiresStreamSafeText = true
            return try JSONValue(parsing: body, limits: limits, repeated: &duplicates)
        } catch let error as JSONError {
            if isApply, !startsAsJSON { throw Self.unsupported(name) }
            throw StatusError(.badRequest, "the body is not a JSON document: \(error)")
        }
    }

    private var mediaType: String {
        // Nearly every request sends exactly this.
        if contentType == "application/json" { return contentType }
        return MediaType(contentType)?.name ?? "application/json"
    }

    private static func unsupported(_ name: String) -> StatusError {
        StatusError(
            .unsupportedMediaType,
            "the body of the request was in an unknown format (\(name)) - accepted media types include: "
                + "application/json")
    }

    /// Whether the body is a JSON object. JSON is valid YAML, and most clients send an apply as JSON.
    private var startsAsJSON: Bool { body.first { $0 > UInt8(ascii: " ") } == UInt8(ascii: "{") }

    /// Returns the body if it is YAML and the server can parse YAML; `nil` otherwise.
    private func documentInYAML(_ mediaType: String) throws -> JSONValue? {
        let isApply = mediaType == PatchType.apply.rawValue
        guard let readYAML, mediaType == "application/yaml" || (isApply && !startsAsJSON) else { return nil }
        guard let text = String(checking: body) else {
            throw StatusError(
                .badRequest, "the body is not a YAML document: invalid UTF-8, or has too many combining marks in a row")
        }
        do {
            return try readYAML(text)
        } catch {
            throw StatusError(.badRequest, "the body is not a YAML document: \(error)")
        }
    }
}

// Human-readable responses.
extension APIRequest {
    var wantsIndentation: Bool { flag("pretty") }
}

extension APIResponse {
    /// The size up to which responses are indented, in bytes. Longer ones are not meant to be read by humans, and their
    /// indentation would take many times their own memory.
    private static let indentationLimit = 4 << 20

    /// Returns the same document with one field per line.
    func indented() throws -> APIResponse {
        guard case .document(var document) = self, document.contentType.hasPrefix("application/json"),
            (1...Self.indentationLimit).contains(document.body.count)
        else { return self }
        document.body = Array((try JSONValue(parsing: document.body, limits: .ownResponses).prettyText + "\n").utf8)
        return .document(document)
    }
}

extension JSONLimits {
    /// Limits for the server's own responses: a list may be longer than any object.
    static let ownResponses = JSONLimits(depth: 512, bytes: .max, values: .max)
}

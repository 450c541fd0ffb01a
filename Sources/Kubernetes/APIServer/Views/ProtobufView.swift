import APIMachinery
import CorbelAPI

/// Responds in protobuf to clients that accept nothing else. All others receive JSON, which is served as
/// it is stored.
struct ProtobufView: Sendable {
    /// The request, translated into one for JSON.
    let request: APIRequest

    /// Returns `nil` if the client accepts JSON, or does not accept protobuf.
    init?(_ request: APIRequest) {
        let types = MediaType.list(request.accept)
        guard !types.contains(where: \.isJSON), types.contains(where: { $0.name == ProtobufBody.mediaType }) else {
            return nil
        }
        var translated = request
        translated.accept = request.accept.replacing(ProtobufBody.mediaType, with: "application/json")
        // Ignore the entity tags: a 304 response has no body to translate.
        translated.ifNoneMatch = ""
        self.request = translated
    }

    /// Returns the response in protobuf.
    ///
    /// - Throws: `notAcceptable` if it has no representation in protobuf.
    func encode(_ response: APIResponse) throws -> APIResponse {
        switch response {
        case .document(let document):
            var result = document
            result.contentType = ProtobufBody.mediaType
            result.body = try ProtobufBody.encode(try JSONValue(parsing: document.body, limits: .ownResponses))
            return .document(result)
        case .stream(_, let produce) where request.flag("watch"):
            return .stream(contentType: ProtobufBody.watchMediaType) { try await produce(ProtobufWriter(next: $0)) }
        default:
            // The format starts with the total length, so the whole list would have to be held in memory.
            throw StatusError(
                .notAcceptable,
                "the list is too long for protobuf: request application/json, or set a limit to request it in pages"
            )
        }
    }
}

/// Encodes the events of a watch.
private struct ProtobufWriter: LineWriter {
    let next: any LineWriter

    func write(_ lines: [[UInt8]]) async throws {
        try await next.write(
            try lines.map { try ProtobufBody.encodeEvent(try JSONValue(parsing: $0, limits: .ownResponses)) })
    }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) { next.whenDisconnected(body) }
}

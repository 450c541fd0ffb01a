import APIMachinery
import CorbelAPI
import Synchronization

/// `/openapi/v3`, the documents under it, and `/openapi/v2`. They depend only on the registry, so they are built and
/// encoded once, on the first request.
final class OpenAPIDocuments: Sendable {
    private struct Documents {
        /// By the path below `/openapi/`.
        var pages: [String: APIResponse.Document] = [:]
        var protobuf: APIResponse.Document
    }

    private let registry: ResourceRegistry
    private let acceptsYAML: Bool
    private let cache = Mutex<Documents?>(nil)

    init(registry: ResourceRegistry, acceptsYAML: Bool) {
        self.registry = registry
        self.acceptsYAML = acceptsYAML
    }

    /// Returns the response to a request whose path starts with `openapi`; `nil` if there is no such document.
    ///
    /// - Throws: `notAcceptable` if the document is not available in the requested format.
    func response(to request: APIRequest) throws -> APIResponse? {
        let path = request.segments.dropFirst().joined(separator: "/")
        let documents = cache.withLock { cache in
            let documents = cache ?? build()
            cache = documents
            return documents
        }
        let wantsProtobuf = try path == "v2" && Self.prefersProtobuf(request.accept)
        guard let document = wantsProtobuf ? documents.protobuf : documents.pages[path] else { return nil }
        return .document(document.conditional(ifNoneMatch: request.ifNoneMatch))
    }

    /// Clients request this format by a name with an @, which media types may not contain. The response has a dot
    /// instead.
    private static let protobufType = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"

    private static func prefersProtobuf(_ accept: String) throws -> Bool {
        if accept.isEmpty { return false }
        for type in MediaType.list(accept) {
            if type.isJSON { return false }
            if type.name.replacing("@", with: ".") == protobufType { return true }
        }
        throw StatusError(
            .notAcceptable, "only the following media types are accepted: application/json, \(protobufType)")
    }

    private func build() -> Documents {
        var pages: [String: APIResponse.Document] = [:]
        var entries: [(groupVersion: GroupVersion, hash: String)] = []
        var documents: [JSONValue] = []
        for groupVersion in registry.groupVersions {
            let document = OpenAPI.document(
                for: groupVersion, definitions: registry.definitions(of: groupVersion),
                reviews: registry.reviews(of: groupVersion), acceptsYAML: acceptsYAML)
            let page = Self.page(document.encoded)
            pages["v3/" + groupVersion.path] = page
            entries.append((groupVersion, page.entityTag))
            documents.append(document)
        }
        pages["v3"] = Self.page(OpenAPI.index(entries).encoded)
        let version2 = OpenAPI.version2(of: documents)
        pages["v2"] = Self.page(version2.encoded)
        return Documents(pages: pages, protobuf: Self.page(OpenAPI.protobuf(version2), Self.protobufType))
    }

    private static func page(_ body: [UInt8], _ contentType: String = "application/json") -> APIResponse.Document {
        var document = APIResponse.Document(contentType: contentType, body: body)
        document.entityTag = String(StableHash.of(body), radix: 16)
        return document
    }
}

extension APIResponse.Document {
    /// Returns the document, or a 304 response if the client already has it.
    ///
    /// - Parameter tags: The header `If-None-Match`.
    func conditional(ifNoneMatch tags: String) -> APIResponse.Document {
        guard tags.split(separator: ",").contains(where: { $0.contains("\"\(entityTag)\"") }) else { return self }
        var notModified = self
        notModified.status = 304
        notModified.body = []
        return notModified
    }
}

import CorbelAPI

/// One media type of an `Accept` or `Content-Type` header, with its parameters.
struct MediaType: Sendable, Hashable {
    var name: String
    var parameters: [String: String]

    /// Returns the media types of a header, in order. Weights are ignored: clients of Kubernetes list media types in
    /// their order of preference.
    static func list(_ header: String) -> [MediaType] {
        header.split(separator: ",").prefix(32).compactMap { MediaType(String($0)) }
    }

    init?(_ text: String) {
        // Works on bytes, because every request has one or two of these headers.
        let parts = text.utf8.split(separator: UInt8(ascii: ";")).map(\.trimmingSpaces)
        guard let name = parts.first, !name.isEmpty else { return nil }
        self.name = String(Substring(name)).lowercased()
        parameters = [:]
        for part in parts.dropFirst() {
            let pair = part.split(separator: UInt8(ascii: "="), maxSplits: 1).map(\.trimmingSpaces)
            if pair.count == 2 { parameters[String(Substring(pair[0]))] = String(Substring(pair[1])) }
        }
    }

    var isJSON: Bool { name == "application/json" || name == "*/*" || name == "application/*" }
}

/// The representation in which a client wants objects.
enum Representation: Sendable, Hashable {
    case object
    /// `meta.k8s.io/v1` Table: what `kubectl get` prints.
    case table
    /// `meta.k8s.io/v1` PartialObjectMetadata.
    case metadata

    /// Returns the first representation in the header that this server supports.
    ///
    /// - Throws: `notAcceptable` if there is none.
    static func negotiate(_ accept: String, offersTables: Bool = true) throws -> Representation {
        if accept.isEmpty { return .object }
        for type in MediaType.list(accept) where type.isJSON {
            let isMeta = type.parameters["g"] == "meta.k8s.io" && type.parameters["v"] == "v1"
            switch type.parameters["as"] {
            case nil: return .object
            case "Table" where isMeta && offersTables: return .table
            case "PartialObjectMetadata" where isMeta, "PartialObjectMetadataList" where isMeta: return .metadata
            default: continue
            }
        }
        throw StatusError(
            .notAcceptable,
            "only the following media types are accepted: application/json, and as=Table or "
                + "as=PartialObjectMetadata of meta.k8s.io/v1")
    }
}

extension Substring.UTF8View {
    fileprivate var trimmingSpaces: Substring.UTF8View {
        let isText: (UInt8) -> Bool = { $0 != UInt8(ascii: " ") && $0 != UInt8(ascii: "\t") }
        guard let first = firstIndex(where: isText), let last = lastIndex(where: isText) else {
            return self[..<startIndex]
        }
        return self[first...last]
    }
}

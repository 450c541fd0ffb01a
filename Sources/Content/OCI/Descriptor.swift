public import APICore

/// A reference from a manifest to a blob or to another manifest (OCI image specification, "Descriptors").
public struct Descriptor: Sendable, Hashable {
    public var mediaType: MediaType
    public var digest: Digest
    /// The size of the content in bytes.
    public var size: Int64
    public var artifactType: MediaType?
    public var annotations: [String: String]
    /// The platform of an image in an index, such as `{"os": "linux", "architecture": "amd64"}`.
    public var platform: JSONValue?

    public init(mediaType: MediaType, digest: Digest, size: Int64, annotations: [String: String] = [:]) {
        self.mediaType = mediaType
        self.digest = digest
        self.size = size
        self.annotations = annotations
    }

    /// Creates the descriptor of `bytes`.
    public init(mediaType: MediaType, of bytes: [UInt8]) {
        self.init(mediaType: mediaType, digest: Digest(of: bytes), size: Int64(bytes.count))
    }

    /// Returns `nil` if the digest or the size is missing or invalid.
    public init?(json: JSONValue) {
        guard let digest = json["digest"]?.stringValue.flatMap(Digest.init), let size = json["size"]?.intValue,
            size >= 0
        else { return nil }
        self.init(
            mediaType: MediaType(json["mediaType"]?.stringValue ?? ""), digest: digest, size: Int64(size),
            annotations: json["annotations"]?.stringMap ?? [:])
        artifactType = json["artifactType"]?.stringValue.map { MediaType($0) }
        platform = json["platform"]
    }

    public var json: JSONValue {
        var json: JSONValue = [
            "mediaType": .string(mediaType.description), "digest": .string(digest.description),
            "size": JSONValue(Int(size)),
        ]
        json["artifactType"] = artifactType.map { .string($0.description) }
        json["annotations"] =
            annotations.isEmpty ? nil : .object(JSONObject(annotations.map { ($0, .string($1)) }) { _, last in last })
        json["platform"] = platform
        return json
    }
}

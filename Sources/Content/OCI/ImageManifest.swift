public import APICore

/// An image manifest or an index, in OCI's or Docker's format. It keeps its bytes, which determine its digest.
public struct ImageManifest: Sendable, Hashable {
    /// The largest manifest that is accepted, in bytes: the minimum that the OCI distribution specification recommends.
    public static let sizeLimit = 4 << 20

    public let bytes: [UInt8]
    public let descriptor: Descriptor
    /// The configuration of an image or an artifact; `nil` for an index.
    public let configuration: Descriptor?
    public let layers: [Descriptor]
    /// The manifests of an index.
    public let manifests: [Descriptor]

    /// Whether this is an OS image, a Kubernetes image or an agent image, whose only layer is the file.
    public var isImageFile: Bool { [.systemImage, .kubernetesImage, .agentImage].contains(descriptor.artifactType) }
    /// The manifest that this one describes, as a signature does.
    public let subject: Descriptor?

    /// - Throws: `badRequest` that names the invalid field.
    public init(bytes: [UInt8]) throws(StatusError) {
        guard bytes.count <= Self.sizeLimit, let json = try? JSONValue(parsing: bytes),
            json["schemaVersion"]?.intValue == 2
        else { throw StatusError(.badRequest, "a manifest must be JSON of at most 4 MiB with schemaVersion 2") }
        let implied: MediaType = json["manifests"] == nil ? .imageManifest : .imageIndex
        let type = json["mediaType"]?.stringValue.map { MediaType($0) } ?? implied
        guard MediaType.manifests.contains(type) else {
            throw StatusError(.badRequest, "mediaType: \"\(type)\" is not the type of a manifest or an index")
        }
        self.bytes = bytes
        configuration = try Self.descriptors("config", in: json).first
        layers = try Self.descriptors("layers", in: json)
        manifests = try Self.descriptors("manifests", in: json)
        subject = try Self.descriptors("subject", in: json).first
        var descriptor = Descriptor(mediaType: type, of: bytes)
        descriptor.artifactType = json["artifactType"]?.stringValue.map { MediaType($0) } ?? configuration?.mediaType
        descriptor.annotations = json["annotations"]?.stringMap ?? [:]
        self.descriptor = descriptor
    }

    /// Creates the manifest of an artifact.
    ///
    /// - Parameter subject: The manifest that the artifact describes.
    /// - Throws: `badRequest` if it would be too large.
    public init(
        artifactType: MediaType, configuration: Descriptor, layers: [Descriptor], subject: Descriptor? = nil
    ) throws(StatusError) {
        var json: JSONValue = [
            "schemaVersion": 2, "mediaType": .string(MediaType.imageManifest.description),
            "artifactType": .string(artifactType.description), "config": configuration.json,
            "layers": .array(layers.map(\.json)),
        ]
        json["subject"] = subject?.json
        try self.init(bytes: json.encoded)
    }

    /// Creates an index.
    ///
    /// - Throws: `badRequest` if it would be too large.
    public init(indexOf manifests: [Descriptor]) throws(StatusError) {
        let json: JSONValue = [
            "schemaVersion": 2, "mediaType": .string(MediaType.imageIndex.description),
            "manifests": .array(manifests.map(\.json)),
        ]
        try self.init(bytes: json.encoded)
    }

    public var digest: Digest { descriptor.digest }

    /// The blobs that the manifest refers to: its configuration and its layers.
    public var blobs: [Descriptor] { [configuration].compactMap(\.self) + layers }

    /// Returns the descriptors in a field that has one or a list.
    private static func descriptors(_ field: String, in json: JSONValue) throws(StatusError) -> [Descriptor] {
        guard let value = json[field], !value.isNull else { return [] }
        let elements = value.arrayValue ?? [value]
        let descriptors = elements.compactMap(Descriptor.init(json:))
        guard descriptors.count == elements.count else {
            throw StatusError(.badRequest, "\(field): each descriptor needs a size and a SHA-256 digest")
        }
        return descriptors
    }
}

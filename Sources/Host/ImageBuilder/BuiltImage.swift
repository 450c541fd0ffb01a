public import CorbelAPI
public import ImageFormat
public import OCI

/// An image file that has been written.
public struct BuiltImage: Sendable {
    public let header: ImageHeader
    /// The digest of the whole file.
    public let digest: Digest
    /// The version of Kubernetes in a system that has its own.
    var ownKubernetes: String?

    /// The name with the digest, by which a layer refers to the image.
    public var uri: String { "\(header.reference)@\(digest)" }

    /// The pack that makes the image available to profiles.
    public var pack: Pack {
        var pack = Pack(of: header)
        pack.values = "options:\n  \(header.kind.rawValue):\n    uri: \(uri)\n"
        if header.kind == .system { pack.kubernetesVersions = ownKubernetes.map { [$0] } ?? [] }
        return pack
    }
}

extension Pack {
    /// Creates the pack of an image, without its values.
    public init(of header: ImageHeader) {
        self.init(name: Pack.objectName(header.name, header.version))
        self.packName = header.name
        self.version = header.version
        self.layer = header.kind == .system ? .os : .k8s
    }
}

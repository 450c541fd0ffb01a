public import CorbelAPI
public import ImageFormat
public import OCI

/// An image file that has been written.
public struct BuiltImage: Sendable {
    public let header: ImageHeader
    /// The digest of the whole file.
    public let digest: Digest
    var isFIPS = false
    /// The container images that the Kubernetes in the file runs, and those that the file contains.
    var containerImages: (needed: [String], included: [String]) = ([], [])
    /// The version of Kubernetes in a system that has its own.
    var ownKubernetes: String?
    /// The Linux distribution of a system.
    var osRelease: String?
    /// What the programs of Kubernetes accept, as in `Pack.spec.programSchema`.
    var programSchema: String?

    /// The name with the digest, by which a layer refers to the image.
    public var uri: String { "\(header.reference)@\(digest)" }

    /// The pack that makes the image available to profiles.
    public var pack: Pack {
        var pack = Pack(of: header)
        pack.isFIPS = isFIPS
        pack.images = Set(containerImages.needed).sorted()
        pack.includedImages = Set(containerImages.included).sorted()
        pack.values = "options:\n  \(header.kind.rawValue):\n    uri: \(uri)\n"
        if header.isForARM64 { pack.values += "    arm64Uri: \(uri)\n" }
        pack.osRelease = osRelease
        pack.programSchema = programSchema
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

    /// Returns the pack of a build with the image of the other architecture added; `nil` if it has an image for that
    /// one, or if its values do not start as a build writes them.
    public func adding(_ uri: String, of header: ImageHeader) -> Pack? {
        var lines = self.values.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        let (key, arm64Key) = ("    uri: ", "    arm64Uri: ")
        guard lines.count > 3, lines.starts(with: ["options:", "  \(header.kind.rawValue):"]), lines[2].hasPrefix(key)
        else { return nil }
        if header.isForARM64 {
            guard !lines.contains(where: { $0.hasPrefix(arm64Key) }) else { return nil }
            lines.insert(arm64Key + uri, at: 3)
        } else {
            guard lines[3] == "\(arm64Key)\(lines[2].dropFirst(key.count))" else { return nil }
            lines[2] = key + uri
        }
        var pack = self
        pack.values = lines.joined(separator: "\n")
        return pack
    }
}

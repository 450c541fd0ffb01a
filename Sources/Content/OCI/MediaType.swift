/// The type of a manifest, a blob or an artifact.
public struct MediaType: Sendable, Hashable, CustomStringConvertible {
    public let description: String

    public init(_ text: String) { description = text }

    public static let imageManifest = MediaType("application/vnd.oci.image.manifest.v1+json")
    public static let imageIndex = MediaType("application/vnd.oci.image.index.v1+json")
    public static let dockerManifest = MediaType("application/vnd.docker.distribution.manifest.v2+json")
    public static let dockerManifestList = MediaType("application/vnd.docker.distribution.manifest.list.v2+json")
    /// The types that a client accepts and the registry stores as manifests.
    public static let manifests = [imageManifest, imageIndex, dockerManifest, dockerManifestList]

    /// The type of the blob `{}`, the configuration of an artifact that has none.
    public static let empty = MediaType("application/vnd.oci.empty.v1+json")
    public static let bytes = MediaType("application/octet-stream")

    public static let helmChart = MediaType("application/vnd.cncf.helm.chart.content.v1.tar+gzip")

    /// An OS image. It is the type of the artifact and of its only layer, which is written to a slot.
    public static let systemImage = MediaType("application/vnd.corbel.system.v1")
    /// A Kubernetes image. It is the type of the artifact and of its only layer, which hosts mount.
    public static let kubernetesImage = MediaType("application/vnd.corbel.kubernetes.v1")
    /// An agent image. It is the type of the artifact and of its only layer, from which hosts take `corbel-agent`.
    public static let agentImage = MediaType("application/vnd.corbel.agent.v1")
    /// A software bill of materials. It is the type of the artifact and of its only layer.
    public static let cycloneDX = MediaType("application/vnd.cyclonedx+json")
    /// Upstream's releases and the database of the vulnerability scanner. It is the type of the artifact.
    public static let advisories = MediaType("application/vnd.corbel.advisories.v1")
    /// A patch between two such images. It is the type of the artifact and of its layers.
    public static let imagePatch = MediaType("application/vnd.corbel.patch.v1")
    /// An installer. It is the type of the artifact and of its only layer, the ISO.
    public static let installer = MediaType("application/vnd.corbel.installer.v1")
    /// A pack: its configuration is the Pack as JSON, and its layers are the Pack's charts and manifests.
    public static let pack = MediaType("application/vnd.corbel.pack.v1+json")
    /// The content of a `RevisionLayer`.
    public static let layerContent = MediaType("application/vnd.corbel.layer.v1+json")
}

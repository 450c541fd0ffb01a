/// The current or the desired state of a host.
public struct HostState: NestedObject {
    public final class Fields: Sendable {
        public let revision = Field<String>("revision", "The ClusterRevision whose settings apply.")
        public let osVersion = Field<String>("osVersion", "The version of the operating system.")
        public let osImage = Field<String>(
            "osImage", "The operating-system image: a reference that the agent can download.")
        public let osDigest = Field<String>("osDigest", "The digest of the image.")
        public let kubernetesVersion = Field<String>(
            "kubernetesVersion", "The Kubernetes version, without a leading v.")
        public let kubernetesImage = Field<String?>(
            "kubernetesImage",
            "The Kubernetes image: a reference with a digest. Absent if the operating system contains Kubernetes.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public init(
        revision: String, osVersion: String, osImage: String, osDigest: String, kubernetesVersion: String,
        kubernetesImage: String? = nil
    ) {
        json = [:]
        self.revision = revision
        self.osVersion = osVersion
        self.osImage = osImage
        self.osDigest = osDigest
        self.kubernetesVersion = kubernetesVersion
        self.kubernetesImage = kubernetesImage
    }

    /// The digest of the Kubernetes image; `nil` without one.
    public var kubernetesDigest: String? { self.kubernetesImage.flatMap { ImageDigest.of(reference: $0) } }
}

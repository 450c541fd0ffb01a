/// The current or the desired state of a host.
public struct HostState: NestedObject {
    public final class Fields: Sendable {
        public let revision = Field<String>("revision", "The ClusterRevision whose settings apply.")
        public let osVersion = Field<String>("osVersion", "The version of the operating system.")
        public let osImage = Field<String>(
            "osImage", "The OS image: a reference that the agent can download.")
        public let osDigest = Field<String>("osDigest", "The digest of the image.")
        public let kubernetesVersion = Field<String>(
            "kubernetesVersion", "The Kubernetes version, without a leading v.")
        public let kubernetesImage = Field<String?>(
            "kubernetesImage",
            "The Kubernetes image: a reference with a digest. Absent if the operating system contains Kubernetes.")
        public let agentImage = Field<String?>(
            "agentImage", "The agent image: a reference with a digest. Absent for the agent of the OS image.",
            .needs(.agentImages))
        public let arm64OSImage = Field<String?>("arm64OSImage", "What an ARM64 host takes as `osImage`.")
        public let arm64KubernetesImage = Field<String?>(
            "arm64KubernetesImage", "What an ARM64 host takes as `kubernetesImage`.")
        public let arm64AgentImage = Field<String?>(
            "arm64AgentImage", "What an ARM64 host takes as `agentImage`.", .needs(.agentImages))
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

    /// The digest of the agent image; `nil` without one.
    public var agentDigest: String? { self.agentImage.flatMap { ImageDigest.of(reference: $0) } }

    /// Returns the state with the images of one architecture. All hosts get the same target, and select their own.
    public func on(_ architecture: Architecture) -> HostState {
        guard architecture == .arm64 else { return self }
        var state = self
        if let image = self.arm64OSImage {
            state.osImage = image
            state.osDigest = ImageDigest.of(reference: image) ?? ""
        }
        if let image = self.arm64KubernetesImage { state.kubernetesImage = image }
        if let image = self.arm64AgentImage { state.agentImage = image }
        return state
    }

    /// The state on each architecture.
    public var variants: [HostState] { Architecture.allCases.map { on($0) } }

    /// Whether a digest is that of the OS image of any architecture.
    public func hasSystem(_ digest: String) -> Bool { digest == self.osDigest || digest == on(.arm64).osDigest }
}

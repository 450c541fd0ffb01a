/// The complete desired state of a cluster, resolved: the contract between the hub, the site and the hosts.
///
/// A revision is written once. Its `spec.digest` identifies its content (all of `spec` except epoch, sequence, digest
/// and signature), so two revisions with the same digest describe the same cluster. Revisions are ordered by (epoch,
/// sequence). A revision never contains a secret value: an object has `{{ .corbel.secret.<key> }}` in its place, and
/// the layer's Secret has the value under that key.
public struct ClusterRevision: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The resolved desired state of the cluster.", .required, .immutable)
        public let clusterName = Field<String>("spec.clusterName", "The name of the EdgeCluster.", .dnsLabel, .required)
        public let epoch = Field<Int>(
            "spec.epoch", "The epoch of the cluster when the revision was created.", .counter, .required)
        public let sequence = Field<Int>(
            "spec.sequence", "The sequence number of the revision within the epoch.", .counter, .required)
        public let distribution = Field<Distribution>(
            "spec.distribution", "The Kubernetes distribution.", ifAbsent: .kubeadm, .required)
        public let kubernetesVersion = Field<String>(
            "spec.kubernetesVersion", "The Kubernetes version, without a leading v.", .semanticVersion, .required)
        public let kubernetesImage = Field<String?>(
            "spec.kubernetesImage",
            "The resolved value of `options.kubernetes.uri`. Absent if the operating system contains Kubernetes.")
        public let arm64KubernetesImage = Field<String?>(
            "spec.arm64KubernetesImage", "The resolved value of `options.kubernetes.arm64Uri`, for ARM64 hosts.")
        public let agentImage = Field<String?>(
            "spec.agentImage", "The resolved value of `options.agent.uri`. Absent for the agent of the OS image.",
            .needs(.agentImages))
        public let arm64AgentImage = Field<String?>(
            "spec.arm64AgentImage", "The resolved value of `options.agent.arm64Uri`, for ARM64 hosts.",
            .needs(.agentImages))
        private let os = FieldSchema("spec.os", "The operating system.", .required)
        public let osPack = Field<String>("spec.os.pack", "The name of the OS pack.", .required)
        public let osVersion = Field<String>("spec.os.version", "The version of the OS pack.", .required)
        public let osImage = Field<String>(
            "spec.os.image", "The image: the resolved value of `options.system.uri`, or `NA` in agent mode.", .required)
        public let arm64OSImage = Field<String?>(
            "spec.os.arm64Image", "The resolved value of `options.system.arm64Uri`, for ARM64 hosts.")
        public let imageInputs = Field<[String]>(
            "spec.os.imageInputs",
            "All direct and indirect inputs of `options.system.uri`: `pack.PACK.PATH`, `var.NAME` or `system.NAME`.")
        public let profiles = Field<[RevisionProfile]>(
            "spec.profiles", "The profiles that the revision was built from.")
        public let layers = Field<[RevisionLayer]>("spec.layers", "The layers in installation order.", .required)
        public let pools = Field<[RevisionPool]>(
            "spec.pools", "The pools whose values differ from those of the layers.", .omitEmpty, .needs(.poolSettings))
        public let imageDigests = Field<[String: String]?>(
            "spec.imageDigests",
            "The digests of the layers' container images, by their names. Hosts get no other tag from the hub. Absent "
                + "if the cluster follows tags.", .needs(.imageDigests))
        public let variables = Field<[RevisionVariable]>("spec.variables", "The values of the variables.")
        public let settings = Field<ClusterSettings>(
            "spec.settings", "The site properties, SSH keys, user data and backup policy.", .omitEmpty)
        public let digest = Field<String>(
            "spec.digest", "The digest of the content.",
            .pattern("^sha256:[0-9a-f]{64}$", "sha256: and 64 hexadecimal digits"))
        /// Restored hubs check this signature, and so do agents that do not know `objectSignature`.
        public let signature = Field<String?>("spec.signature", "The hub's signature of the spec, in base64.")

        private let status = FieldSchema("status", "The observed state of the revision.")
        private let conditions = FieldSchema.conditions
        private let observedGeneration = FieldSchema.observedGeneration
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "ClusterRevision", plural: "clusterrevisions",
        shortNames: ["crev"], categories: ["corbel"],
        schema: schema("The fully resolved desired state of a cluster. The hub writes it once."),
        columns: [
            .init("Cluster", field: fields.clusterName),
            .init("Epoch", field: fields.epoch),
            .init("Sequence", field: fields.sequence),
            .init("Distribution", field: fields.distribution),
            .init("Kubernetes", field: fields.kubernetesVersion),
            .init("OS", field: fields.osVersion),
            .init("Layers", "integer", .count(fields.layers.path), "The number of layers."),
            .age,
            .init("Image", field: fields.osImage, wide: true),
            .init("Digest", field: fields.digest, wide: true),
        ], selectableFields: [fields.clusterName.path])

    /// The hub's signature of the spec with the namespace and the name, in base64. It is an annotation because the
    /// spec is immutable, and a hub with a new key signs its revisions again.
    public var objectSignature: String? {
        get { annotation("corbel.dev/signature") }
        set { annotations["corbel.dev/signature"] = newValue }
    }

    public func layer(_ type: LayerType) -> RevisionLayer? { self.layers.first { $0.type == type } }

    /// The digest of the Kubernetes image; `nil` without one.
    public var kubernetesDigest: String? { self.kubernetesImage.flatMap { ImageDigest.of(reference: $0) } }

    /// Whether the hosts keep the operating system that they have.
    public var isAgentMode: Bool { self.osImage == AgentMode.systemURI }

    /// The OS images of all architectures: first the cluster's, then those that only pools have.
    public var systemImages: [String] {
        guard !isAgentMode else { return [] }
        var images = [self.osImage, self.arm64OSImage].compactMap { $0 }
        for pool in self.pools {
            for case let image? in [pool.osImage, pool.arm64OSImage] where !images.contains(image) {
                images.append(image)
            }
        }
        return images
    }

    /// The Kubernetes images of all architectures.
    public var kubernetesImages: [String] { [self.kubernetesImage, self.arm64KubernetesImage].compactMap { $0 } }

    /// The agent images of all architectures.
    public var agentImages: [String] { [self.agentImage, self.arm64AgentImage].compactMap { $0 } }

    /// The OS images, Kubernetes images and agent images of all architectures.
    public var imageFiles: [String] { systemImages + kubernetesImages + agentImages }

    /// The container images of all layers, sorted. Those of `imageDigests` appear both by tag and by digest.
    public var containerImages: [String] {
        let pinned = (self.imageDigests ?? [:]).map { "\($0.key)@\($0.value)" }
        return Set(self.layers.flatMap { $0.images }).union(pinned).sorted()
    }

    /// The image files of all pools, and the container images of all layers, sorted.
    public var allImages: [String] {
        let files = distinctPools().flatMap { forPool($0).imageFiles }
        return Set(files + self.layers.flatMap { $0.images }).sorted()
    }

    /// Returns the image files for the hosts of one architecture; `nil` for each that the revision does not have.
    public func imageFiles(for architecture: Architecture) -> (system: String?, kubernetes: String?, agent: String?) {
        architecture == .arm64
            ? (isAgentMode ? nil : self.arm64OSImage, self.arm64KubernetesImage, self.arm64AgentImage)
            : (isAgentMode ? nil : self.osImage, self.kubernetesImage, self.agentImage)
    }

    /// The architectures that the revision has all images for. An image that is named for both is one for ARM64.
    public var architectures: [Architecture] {
        var pairs: [(image: String, arm64: String?)] = isAgentMode ? [] : [(self.osImage, self.arm64OSImage)]
        if let image = self.kubernetesImage { pairs.append((image, self.arm64KubernetesImage)) }
        if let image = self.agentImage { pairs.append((image, self.arm64AgentImage)) }
        return Architecture.allCases.filter { architecture in
            pairs.allSatisfy { architecture == .arm64 ? $0.arm64 != nil : $0.arm64 != $0.image }
        }
    }

    /// The effective values of the OS layer.
    public var osValues: JSONValue { layer(.os)?.values ?? [:] }
    /// The effective values of the Kubernetes layer.
    public var kubernetesValues: JSONValue { layer(.k8s)?.values ?? [:] }
}

/// A profile that a revision was built from.
public struct RevisionProfile: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The profile's name.", .required)
        public let version = Field<String>("version", "The profile's version.", .required)
        public let type = Field<ClusterProfile.ProfileType>("type", "The profile's type.", ifAbsent: .addOn, .required)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public init(name: String, version: String, type: ClusterProfile.ProfileType) {
        json = [:]
        self.name = name
        self.version = version
        self.type = type
    }
}

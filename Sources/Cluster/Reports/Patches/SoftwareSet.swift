public import CorbelAPI

/// The packs and images that some clusters run, or that a profile names.
public struct SoftwareSet: Sendable, Hashable {
    struct Layer: Hashable {
        var type: LayerType
        var pack: String
        var version: String
        /// `NAME:VERSION`.
        var profile: String
    }

    let layers: [Layer]
    /// The OS, Kubernetes and agent images.
    public let imageFiles: [String]
    /// Those, and the container images.
    public let images: [String]
    /// Whether an agent image takes the place of the OS image's agent.
    let hasAgentImage: Bool

    /// Creates the set of a revision.
    public init(_ revision: ClusterRevision) {
        layers = revision.layers.compactMap { layer in
            guard let pack = layer.pack, let version = layer.packVersion else { return nil }
            let profile = revision.profiles.first { $0.name == layer.profile }
            return Layer(
                type: layer.type, pack: pack, version: version,
                profile: profile.map { "\($0.name):\($0.version)" } ?? "")
        }
        imageFiles = Set(revision.distinctPools().flatMap { revision.forPool($0).imageFiles }).sorted()
        images = revision.allImages
        hasAgentImage = revision.agentImage != nil
    }

    /// Creates the set of a profile. Its container images are known only once a cluster uses it.
    public init(_ profile: ClusterProfile, packs: [Pack]) {
        let own = profile.layers.compactMap { layer in
            layer.pack.map {
                Layer(
                    type: layer.type, pack: $0.name, version: $0.version,
                    profile: "\(profile.profileName):\(profile.version)")
            }
        }
        layers = own
        imageFiles = packs.filter { pack in
            own.contains { $0.type <= .k8s && $0.pack == pack.packName && $0.version == pack.version }
        }.compactMap { $0.imageFile }
        images = imageFiles
        hasAgentImage = false
    }
}

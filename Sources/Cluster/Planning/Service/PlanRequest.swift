public import CorbelAPI
public import Revisions

/// A cluster to resolve, with all objects that it depends on, whether they are stored or not.
public struct PlanRequest: Sendable {
    public var cluster: EdgeCluster
    /// Profiles, packs, PackRegistries, Secrets, EdgeHosts, and the revision that the cluster runs.
    public var objects: [Unstructured]
    public var newestKubernetes: SemanticVersion?
    /// As in `ResolutionInput`.
    public var predatesPodSecurity: Bool

    public init(
        cluster: EdgeCluster, objects: [Unstructured], newestKubernetes: SemanticVersion? = nil,
        predatesPodSecurity: Bool = false
    ) {
        self.cluster = cluster
        self.objects = objects
        self.newestKubernetes = newestKubernetes
        self.predatesPodSecurity = predatesPodSecurity
    }

    /// The input of the resolver.
    public var input: ResolutionInput {
        let secrets = list(Secret.self)
        var input = ResolutionInput(
            of: cluster, profiles: list(ClusterProfile.self), packs: list(Pack.self),
            running: list(ClusterRevision.self).first, newestKubernetes: newestKubernetes
        ) { name in secrets.first { $0.name == name } }
        if predatesPodSecurity { input.predatesPodSecurity = true }
        return input
    }

    /// Returns the objects of a kind.
    public func list<Kind: TypedResource>(_: Kind.Type) -> [Kind] {
        objects.filter { $0.hasKind(Kind.groupKind) }.map { Kind($0) }
    }
}

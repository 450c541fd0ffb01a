public import CorbelAPI

/// Resolves a cluster and its profiles into the content of a revision. The module `Profiles` implements this
/// protocol, so that reconcilers do not depend on a YAML parser.
public protocol RevisionResolver: Sendable {
    func resolve(_ input: ResolutionInput) -> Resolution
}

/// Everything that a resolution depends on.
public struct ResolutionInput: Sendable, Hashable {
    public var cluster: EdgeCluster
    /// The profiles in the cluster's namespace.
    public var profiles: [ClusterProfile]
    public var packs: [Pack]
    /// The Secrets of `spec.variablesFrom`. Their values are checked against the variables' formats, and used for
    /// nothing else.
    public var secrets: [Secret]
    /// The revision that the cluster runs, to detect a changed CNI, a downgrade or a changed immutable variable.
    public var running: ClusterRevision?
    /// The newest Kubernetes version on any host. After an interrupted update, it may be newer than in `running`.
    public var newestKubernetes: SemanticVersion?

    public init(
        cluster: EdgeCluster, profiles: [ClusterProfile], packs: [Pack], secrets: [Secret] = [],
        running: ClusterRevision? = nil, newestKubernetes: SemanticVersion? = nil
    ) {
        self.cluster = cluster
        self.profiles = profiles
        self.packs = packs
        self.secrets = secrets
        self.running = running
        self.newestKubernetes = newestKubernetes
    }
}

/// The outcome of a resolution.
public enum Resolution: Sendable, Hashable {
    case resolved(ResolvedRevision)
    /// The problems, in the order of profiles and layers; never empty.
    case invalid([ProfileProblem])
}

/// A revision's content, before it has an epoch, a sequence and a name.
public struct ResolvedRevision: Sendable, Hashable {
    /// The spec of a ``ClusterRevision`` without epoch, sequence, digest and signature.
    public var spec: JSONValue
    public var warnings: [Notice]

    public init(spec: JSONValue, warnings: [Notice] = []) {
        self.spec = spec
        self.warnings = warnings
    }
}

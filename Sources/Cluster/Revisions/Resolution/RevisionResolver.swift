public import CorbelAPI

/// Resolves a cluster and its profiles into the content of a revision. The module that reads YAML implements this
/// protocol, so that reconcilers, which host agents link too, do not depend on it.
public protocol RevisionResolver: Sendable {
    func resolve(_ input: ResolutionInput) -> Resolution
}

/// Everything that a resolution depends on.
public struct ResolutionInput: Sendable, Hashable {
    public var cluster: EdgeCluster
    /// The available profiles, from which those that the cluster names are selected.
    public var profiles: [ClusterProfile]
    public var packs: [Pack]
    /// The Secrets of `spec.variablesFrom`. Their values are checked against the variables' formats, and used for
    /// nothing else.
    public var secrets: [Secret]
    /// The revision that the cluster runs, against which another CNI, a downgrade or a changed immutable variable
    /// shows.
    public var running: ClusterRevision?
    /// The newest Kubernetes version that any of its hosts runs. An update that stopped halfway leaves some ahead of
    /// `running`.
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
    case refused([ProfileProblem])
}

/// A revision's content, before it has an epoch, a sequence and a name.
public struct ResolvedRevision: Sendable, Hashable {
    /// The spec of a ``ClusterRevision`` without epoch, sequence, digest and signature.
    public var spec: JSONValue
    public var warnings: [ProfileWarning]

    public init(spec: JSONValue, warnings: [ProfileWarning] = []) {
        self.spec = spec
        self.warnings = warnings
    }
}

/// Something that is allowed but may be a surprise.
public struct ProfileWarning: Sendable, Hashable {
    /// One word in CamelCase that programs branch on.
    public var reason: String
    public var message: String

    public init(_ reason: String, _ message: String) {
        self.reason = reason
        self.message = message
    }
}

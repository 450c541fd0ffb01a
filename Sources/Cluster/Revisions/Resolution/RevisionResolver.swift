public import CorbelAPI
import Distributions

/// Resolves a cluster and its profiles into the content of a revision. The module `Profiles` implements this
/// protocol, so that reconcilers do not depend on a YAML parser.
public protocol RevisionResolver: Sendable {
    func resolve(_ input: ResolutionInput) -> Resolution

    /// Returns the revision with the objects of its layers; `nil` while they are being read. If they are lost, the
    /// revision is returned as it is.
    func embedded(_ revision: ClusterRevision) -> ClusterRevision?

    /// Returns why a cluster's resolution is pending; `nil` if the resolver has only just started, and knows of no
    /// change.
    func progress(of cluster: ObjectKey) -> String?

    /// Resolves a cluster before others, and even if that was deferred because nothing seemed to have changed.
    func expedite(_ cluster: ObjectKey)

    /// Returns the hub's key for the ``Fingerprints`` of a project.
    func fingerprintKey(of project: String) -> [UInt8]

    /// Releases what is kept for a cluster that no longer exists.
    func forget(_ cluster: ObjectKey)
}

/// A resolver that does no work in the background needs none of these.
extension RevisionResolver {
    public func embedded(_ revision: ClusterRevision) -> ClusterRevision? { revision }
    public func progress(of cluster: ObjectKey) -> String? { nil }
    public func fingerprintKey(of project: String) -> [UInt8] { [] }

    public func expedite(_ cluster: ObjectKey) {}
    public func forget(_ cluster: ObjectKey) {}
}

/// Everything that a resolution depends on.
public struct ResolutionInput: Sendable, Hashable {
    public var cluster: EdgeCluster
    /// The profiles in the cluster's namespace.
    public var profiles: [ClusterProfile]
    public var packs: [Pack]
    /// The Secrets of `spec.variablesFrom`, and those of the cluster's layers and its ``ClusterOrigin`` that exist.
    public var secrets: [Secret]
    /// The revision that the cluster runs, to detect a changed CNI, a downgrade or a changed immutable variable.
    public var running: ClusterRevision?
    /// The newest Kubernetes version on any host. After an interrupted update, it may be newer than in `running`.
    public var newestKubernetes: SemanticVersion?
    /// Whether any revision of the cluster is from before Corbel had a default Pod Security level.
    public var predatesPodSecurity: Bool
    /// Whether the caller can look up the digests of container images, which only the hub can.
    public var hasRegistry = false
    /// The results of the requests of earlier attempts.
    public var results: [ResolutionRequest: ResolutionResult] = [:]
    /// The hub's key for the fingerprints that identify secret values in a revision.
    public var fingerprintKey: [UInt8] = []
    /// The certificates that charts have generated are renewed if they were due by this time. It is not the current
    /// time, so that the input changes only when one becomes due.
    public var renewalsDueBy: Timestamp?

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
        predatesPodSecurity = running?.predatesPodSecurity ?? false
    }
}

/// The outcome of a resolution.
public enum Resolution: Sendable, Hashable {
    case resolved(ResolvedRevision)
    /// The problems, in the order of profiles and layers; never empty.
    case invalid([ProfileProblem])
    /// The resolution has to be repeated with the results of these requests. Without requests, it is under way.
    case pending([ResolutionRequest])
}

/// A revision's content, before it has an epoch, a sequence and a name.
public struct ResolvedRevision: Sendable, Hashable {
    /// The spec of a ``ClusterRevision`` without epoch, sequence, digest and signature.
    public var spec: JSONValue
    public var warnings: [Finding]
    /// The entries that the Secret of each layer needs, by layer and key. An entry never changes once it is stored.
    public var layerSecrets: [String: [String: String]] = [:]
    /// As in `PlanRecord.steps`. The content is that of the first.
    public var steps: [PlanRecord.Step]

    public init(spec: JSONValue, warnings: [Finding] = [], steps: [PlanRecord.Step] = []) {
        self.steps = steps
        self.spec = spec
        self.warnings = warnings
    }
}

extension ClusterRevision {
    /// Whether the revision is from before Corbel had a default Pod Security level. Later ones always name theirs.
    public var predatesPodSecurity: Bool {
        let values = self.kubernetesValues
        return values[path: PodSecurityLevel.valuePath] == nil && !PodSecurityLevel.isConfiguredByUser(in: values)
    }
}

public import CorbelAPI

/// Something that a resolution needs and cannot compute, because it takes the registry or Helm.
public enum ResolutionRequest: Sendable, Hashable {
    /// Yields ``ResolutionResult/objects(_:warnings:)``.
    case chart(ChartRequest)
    /// The queries of `lookup` that have found nothing in that run. Yields a text with one in each line.
    case missedLookups(ChartRequest)
    /// The first certificate of a text in PEM. Yields a text: in the first line the time at which two thirds of its
    /// validity are over, and then its subject and its names.
    case certificate(String)
    /// The manifest of a pack that is stored as a blob. Yields ``ResolutionResult/text(_:)``.
    case manifest(BlobReference)
    /// The digest of an OS image that is named by its tag. Yields ``ResolutionResult/text(_:)``.
    /// If the hub lacks the image, it imports it from `source`.
    case systemImageDigest(reference: String, source: ProviderCredentials? = nil)
    /// The same for a Kubernetes image.
    case kubernetesImageDigest(reference: String)
    /// The same for an agent image.
    case agentImageDigest(reference: String)
    /// Yields the text of a JSON object with the digest of each of these container images that the hub has.
    case containerImageDigests([String])

    /// Whether the result may change, because a tag can be moved.
    public var resolvesTag: Bool {
        switch self {
        case .systemImageDigest, .kubernetesImageDigest, .agentImageDigest, .containerImageDigests: true
        case .chart, .missedLookups, .certificate, .manifest: false
        }
    }
}

/// The result of a ``ResolutionRequest``.
public enum ResolutionResult: Sendable, Hashable {
    case objects([Unstructured], warnings: [String] = [])
    case text(String)
    /// The request cannot succeed as it is. The message is for users, and may quote the values of a chart.
    case failure(String)
}

/// One run of `helm template`.
///
/// Its objects include hooks, except tests, and the chart's `crds/`, which are marked to be kept.
public struct ChartRequest: Sendable, Hashable {
    public var archive: BlobReference
    public var releaseName: String
    public var namespace: String
    /// The Kubernetes version, without a leading v.
    public var kubernetesVersion: String
    /// What the chart finds in `.Capabilities.APIVersions`, sorted.
    public var apiVersions: [String]
    /// The values, with macros expanded. They may contain the values of sensitive variables.
    public var values: JSONValue
    /// Distinguishes runs with the same input. Equal requests share one result, even across clusters, and a chart that
    /// generates passwords or certificates has another result in every run.
    public var run: String
    /// `.Release.Revision`. From 2 on, the chart is rendered for an upgrade.
    public var revision = 1
    /// What `lookup` returns, by `APIVERSION|KIND|NAMESPACE|NAME`. The objects may have secret values.
    public var lookups: JSONObject = [:]
    /// Whether `bcrypt` and `htpasswd` use no salt, which shows what depends on their inputs. Such objects are only
    /// compared, and never applied.
    public var omitsSalts = false

    public init(
        archive: BlobReference, releaseName: String, namespace: String, kubernetesVersion: String,
        apiVersions: [String] = [], values: JSONValue, run: String = ""
    ) {
        self.archive = archive
        self.releaseName = releaseName
        self.namespace = namespace
        self.kubernetesVersion = kubernetesVersion
        self.apiVersions = apiVersions
        self.values = values
        self.run = run
    }
}

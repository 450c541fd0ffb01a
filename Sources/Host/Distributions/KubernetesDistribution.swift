public import CorbelAPI
public import HostStateMachine

/// A Kubernetes distribution: where its files are, which values it accepts, and the steps with which an agent sets up,
/// upgrades and resets Kubernetes on its host.
///
/// To add one, give it a folder and an entry in ``Distributions/all`` (docs/decisions/distributions.md).
///
/// Every list of steps is idempotent. After a crash it runs again from the start: a completed step is skipped by its
/// own condition, or has no effect the second time.
public protocol KubernetesDistribution: Sendable {
    /// The name that profiles use, such as `kubeadm`.
    var name: String { get }
    /// The pack of the Kubernetes layer that selects it, such as `edge-k8s`.
    var packName: String { get }
    /// What its Kubernetes image consists of.
    var image: ImageRecipe { get }

    // MARK: What is on a host

    /// The service that runs the node's pods.
    var nodeService: String { get }
    /// The programs that belong to a version of Kubernetes. To upgrade to the version of another image, the agent
    /// runs that image's programs of these names.
    var programs: Set<String> { get }
    var layout: NodeLayout { get }
    var datastore: DatastoreConfiguration { get }
    var joinMaterial: JoinMaterialSource { get }
    /// The logs that show why a node fails. Their limits add up to at most 500,000 bytes.
    var logSources: [LogSource] { get }
    /// Returns the names of the pods in `kube-system` that a healthy control-plane node runs, apart from the API
    /// server and the datastore, which the agent checks directly.
    func controlPlanePods(on node: String) -> [String]
    /// Returns the certificates that expire unless they are renewed, in display order.
    func certificates(_ role: HostPool.Role) -> [NodeCertificate]

    // MARK: Values

    /// Converts `cluster.config` as Palette's packs write it to what hosts read, without what the cluster determines.
    func normalized(_ config: JSONValue, version: String, network: NetworkSpec) -> NormalizedConfig
    /// Returns the settings of a cluster that the distribution does not support.
    func problems(cluster: EdgeCluster) -> [FieldError]
    /// Returns the problems that every host would report, so that they are known before the first one starts. The
    /// fields are `kubernetesVersion` and those of the Kubernetes layer below `values`.
    func problems(kubernetesVersion: String, values: JSONValue) -> [FieldError]
    /// Checks the values of the Kubernetes layer against what its programs accept.
    func review(_ values: JSONValue, ofKubernetes version: String, against schema: ProgramSchema) -> SettingsReview

    /// Returns the changes of the Kubernetes layer's values that would break a running cluster.
    func problems(changing old: JSONValue, to new: JSONValue) -> [FieldError]
    /// Returns the problems of a cluster's address ranges that do not depend on values. The fields are those of
    /// `spec.network`.
    func problems(podRanges: [IPAddressRange], serviceRanges: [IPAddressRange]) -> [FieldError]
    /// Returns the prefix lengths allowed for a pod CIDR from which every host gets a range of its own.
    ///
    /// - Parameter values: The values of the Kubernetes layer, which may set the size of a host's range.
    func podPrefixes(isIPv6: Bool, values: JSONValue) -> ClosedRange<Int>
    /// Whether the distribution installs kube-proxy, given the values of the Kubernetes layer.
    func installsKubeProxy(values: JSONValue) -> Bool
    /// Returns what the distribution installs with these values, and a layer could bring too.
    func addOns(values: JSONValue) -> BuiltInAddOns
    /// The values of the Kubernetes layer that hosts read, by dotted path. A path covers the values below it, and the
    /// first path that covers a value decides.
    var valueUses: [(path: String, use: ValueUse)] { get }
    /// The paths of the values that configure the datastore and the API server, so that a change may damage the data.
    var storageValues: [[String]] { get }
    /// Returns the container images that the distribution runs with these values of the Kubernetes layer.
    ///
    /// - Parameter defaults: The images that it runs without any values.
    func containerImages(defaults: [String], values: JSONValue) -> [String]

    /// The path of the value that selects another version of etcd than the default; `nil` if there is no such value.
    var etcdVersionValue: [String]? { get }

    // MARK: Steps

    /// Returns steps that fail as invalid if ``programs`` are of another Kubernetes version than the specification.
    func confirmVersion(_ node: NodeSpecification) -> [HostStep]
    /// Renders the configuration from the specification and, if it has changed, applies it to the running node. Nothing
    /// is applied if the installed Kubernetes is of another version than the specification.
    ///
    /// - Parameter restartsNode: Whether ``nodeService`` restarts if something has changed. If not, restarting it is
    ///   left to the caller.
    /// - Throws: ``StatusError`` (`Invalid`) that names the invalid fields, as do all methods below that throw.
    func configure(_ node: NodeSpecification, restartsNode: Bool) throws -> [HostStep]
    /// Renders a changed configuration of a control-plane host whose cluster has no API server, and gives its own time
    /// to start. Once that is ready, ``configure(_:restartsNode:)`` completes the change.
    func repair(_ node: NodeSpecification) throws -> [HostStep]
    /// Whether a node can get another address, with ``prepareAddress(_:)``.
    var changesAddresses: Bool { get }
    /// Writes the files with which a node starts at the address of the specification. After a reboot,
    /// ``configure(_:restartsNode:)`` completes the change.
    func prepareAddress(_ node: NodeSpecification) throws -> [HostStep]
    /// Initializes a new cluster with this host as its first member.
    func initialize(_ node: NodeSpecification) throws -> [HostStep]
    /// Starts a restored cluster with this host as its only member. The host already has the datastore's data, and the
    /// files of ``JoinMaterialSource/controlPlaneFiles``. The steps keep both, and the cluster's add-ons.
    func restore(_ node: NodeSpecification) throws -> [HostStep]
    /// Joins the host to an existing cluster.
    func join(_ node: NodeSpecification) throws -> [HostStep]
    /// Upgrades the host from the version `current` to the specification's.
    ///
    /// - Parameters:
    ///   - isFirst: Whether the host is the first of the cluster to be upgraded. The first host also upgrades the
    ///     cluster-wide components.
    ///   - restartsNode: Whether ``nodeService`` restarts at the end. If not, the caller starts the new version.
    func upgrade(
        _ node: NodeSpecification, from current: String, isFirst: Bool, restartsNode: Bool
    ) throws -> [HostStep]
    /// Starts to roll the host back from the version `current` to the specification's. The steps need no cluster, and
    /// those of ``configure(_:restartsNode:)`` complete the rollback.
    func undoUpgrade(_ node: NodeSpecification, from current: String) throws -> UndoPlan
    /// Renews the node's certificates and reloads the components that use them. A control-plane host needs no API
    /// server for this, since its own is unusable once its certificate has expired. A worker needs the credential with
    /// which it joins.
    func renewCertificates(_ node: NodeSpecification) throws -> [HostStep]

    /// Returns the steps that create a damaged certificate again, ahead of ``renewCertificates(_:)``; `nil` if the
    /// distribution cannot do that.
    func regenerate(_ certificate: NodeCertificate) -> [HostStep]?
    /// Whether the distribution implements ``rotate(_:to:with:)``.
    var rotatesCAs: Bool { get }

    /// Returns the steps that give a running node the CAs and keys of a point in a rotation.
    func rotate(_ node: NodeSpecification, to point: CARotation, with keys: RotationKeys) throws -> RotationPlan

    /// Stops Kubernetes and wipes its data. The host keeps its own identity.
    func reset(_ node: NodeSpecification) -> [HostStep]
}

extension KubernetesDistribution {
    public func regenerate(_: NodeCertificate) -> [HostStep]? { nil }

    public var changesAddresses: Bool { false }

    public func prepareAddress(_: NodeSpecification) throws -> [HostStep] {
        throw StatusError(.invalid, "Corbel cannot change the address of a node of \(name)")
    }

    public var rotatesCAs: Bool { false }

    public func rotate(_: NodeSpecification, to _: CARotation, with _: RotationKeys) throws -> RotationPlan {
        throw StatusError(.invalid, "Corbel cannot rotate the CAs of \(name)")
    }

    public func problems(cluster: EdgeCluster) -> [FieldError] { [] }

    public func containerImages(defaults: [String], values: JSONValue) -> [String] { defaults }
}

public import CorbelAPI
public import HostStateMachine

/// A Kubernetes distribution: the steps with which an agent sets up, upgrades and resets Kubernetes on its host.
///
/// Every list of steps is idempotent. After a crash it runs again from the start: a completed step is skipped by its
/// own condition, or has no effect the second time.
public protocol KubernetesDistribution: Sendable {
    /// The name that profiles use, such as `kubeadm`.
    var name: String { get }
    /// The service that runs the node's pods.
    var nodeService: String { get }
    /// The programs that belong to a version of Kubernetes. To upgrade to the version of another system, the agent
    /// runs that system's programs of these names.
    var programs: Set<String> { get }

    /// Returns the problems that every host would report, so that they are known before the first one starts. The
    /// fields are `kubernetesVersion` and those of the Kubernetes layer below `values`.
    func problems(kubernetesVersion: String, values: JSONValue) -> [FieldError]
    /// Returns the changes of the Kubernetes layer's values that would break a running cluster.
    func problems(changing old: JSONValue, to new: JSONValue) -> [FieldError]
    /// Returns the prefix lengths allowed for a pod CIDR from which every host gets a range of its own.
    ///
    /// - Parameter values: The values of the Kubernetes layer, which may set the size of a host's range.
    func podPrefixes(isIPv6: Bool, values: JSONValue) -> ClosedRange<Int>

    /// Returns steps that fail as invalid if ``programs`` are of another Kubernetes version than the specification.
    func confirmVersion(_ node: NodeSpecification) -> [HostStep]
    /// Renders the configuration from the specification and, if it has changed, applies it to the running node. Nothing
    /// is applied if the installed Kubernetes is of another version than the specification.
    ///
    /// - Parameter restartsNode: Whether ``nodeService`` restarts if something has changed. If not, restarting it is
    ///   left to the caller.
    /// - Throws: ``StatusError`` (`Invalid`) that names the invalid fields, as do all methods below that throw.
    func configure(_ node: NodeSpecification, restartsNode: Bool) throws -> [HostStep]
    /// Initialises a new cluster with this host as its first member.
    func initialize(_ node: NodeSpecification) throws -> [HostStep]
    /// Joins the host to an existing cluster.
    func join(_ node: NodeSpecification) throws -> [HostStep]
    /// Upgrades the host from the version `current` to the specification's.
    ///
    /// - Parameters:
    ///   - isFirst: Whether the host is the first of the cluster to be upgraded. The first host also upgrades what the
    ///     cluster has only once.
    ///   - restartsNode: Whether ``nodeService`` restarts at the end. If not, the caller reboots into the new version.
    func upgrade(
        _ node: NodeSpecification, from current: String, isFirst: Bool, restartsNode: Bool
    ) throws -> [HostStep]
    /// Begins to roll the host back from the version `current` to the specification's. The steps need no cluster, and
    /// those of ``configure(_:restartsNode:)`` complete the rollback.
    func undoUpgrade(_ node: NodeSpecification, from current: String) throws -> UndoPlan
    /// Returns the certificates that expire unless they are renewed, in display order.
    func certificates(_ role: HostPool.Role) -> [NodeCertificate]
    /// Renews the node's certificates and has the components that use them load the new ones. A control-plane host
    /// needs no API server for this, since one whose certificate has expired does not answer. A worker needs the
    /// credential with which it joins.
    func renewCertificates(_ node: NodeSpecification) throws -> [HostStep]
    /// Stops Kubernetes and wipes its data. The host keeps its own identity.
    func reset(_ node: NodeSpecification) -> [HostStep]
}

/// A Kubernetes certificate on a host.
public struct NodeCertificate: Sendable, Hashable {
    /// The name that kubeadm uses, such as `apiserver` or `etcd/peer`.
    public var name: String
    /// PEM files or kubeconfigs that may contain it; the first that exists counts.
    public var paths: [String]

    public init(_ name: String, _ paths: String...) {
        self.name = name
        self.paths = paths
    }
}

/// The rollback of an upgrade.
public struct UndoPlan: Sendable, Hashable {
    public var steps: [HostStep]
    /// What remains of the upgrade, as human-readable sentences.
    public var cannotBeUndone: [String]
}

/// The supported distributions.
public enum Distributions {
    public static let all: [any KubernetesDistribution] = [Kubeadm()]

    public static func named(_ name: String) -> (any KubernetesDistribution)? { all.first { $0.name == name } }
}

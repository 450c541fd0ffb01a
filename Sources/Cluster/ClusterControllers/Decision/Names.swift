import CorbelAPI

/// Annotations and labels that the reconcilers write for each other.
public enum Annotation {
    /// On a Cluster: the revision whose layers run. On a Machine: the revision that it starts with.
    public static let revision = "corbel.dev/revision"
    /// On a Machine: the EdgeHost that serves as it.
    public static let host = "corbel.dev/host"
    /// On a Machine: `Init` for the host that initialises the cluster, `Join` for all others.
    public static let bootstrapMode = "corbel.dev/bootstrap-mode"
    /// On an EdgeControlPlane or a MachineSet: which spare replaced which failed host, as a JSON object of names.
    public static let replacements = "corbel.dev/replacements"
    /// On a MachineDeployment or an EdgeControlPlane whose pool sets no replicas: the number of hosts that serve.
    public static let serving = "corbel.dev/serving"
    /// On the same: the number that a user scaled it to, unless that is all of the pool's hosts.
    public static let scaledTo = "corbel.dev/scaled-to"
    /// On a Machine: its host is dead, and nothing waits for its agent.
    public static let hostIsDead = "corbel.dev/host-is-dead"
    /// On a control-plane HostMachine: the time at which it was admitted as a member. An admitted host is never
    /// skipped.
    public static let admitted = "corbel.dev/admitted"
    /// On a HostMachine: when it was last given a task that is retried after a failure, by the clock of its plane.
    public static let retriedTaskSince = "corbel.dev/retried-task-since"
    /// On a control-plane HostMachine: the last certificate renewal that it was asked for, as JSON.
    public static let certificateRenewal = "corbel.dev/certificate-renewal"
    /// On a Machine: a health check wants it replaced (Cluster API).
    public static let remediate = "cluster.x-k8s.io/remediate-machine"
    /// On a Node: the update or deletion that cordoned it, or drains it, so that only its own cordon is lifted.
    public static let cordonedBy = "corbel.dev/cordoned-by"
    /// On a Node: a user had cordoned it before, and it stays cordoned.
    public static let cordonedBefore = "corbel.dev/cordoned-before"
    /// On a Node: the keys of the labels that its pool has set, separated by commas (Cluster API).
    public static let labelsFromMachine = "cluster.x-k8s.io/labels-from-machine"
    /// On a Node: the taints that its pool has set, as `key:effect`, separated by commas (Cluster API).
    public static let taintsFromMachine = "cluster.x-k8s.io/taints-from-machine"
    /// On an EdgeCluster: a pivot that has not committed is to be undone.
    public static let abortPivot = "corbel.dev/abort-pivot"
    /// On an EdgeCluster: the epoch of its site, which is lost permanently. The hub takes the cluster back.
    public static let reclaim = "corbel.dev/reclaim"
    /// On a site's copy of an EdgeCluster: the original is being deleted, and the site deletes its cluster.
    public static let deleting = "corbel.dev/deleting"
    /// On an EdgeCluster and its ClusterUpdates at a restored hub: the time of the backup. The hub leaves them
    /// alone until the site has reported its state.
    public static let restored = "corbel.dev/restored"
    /// On an EdgeCluster at a restored hub: see ``CorbelAPI/EdgeCluster/confirmationAnnotation``.
    public static let restoredWith = EdgeCluster.confirmationAnnotation
    /// On a site's copy of an EdgeCluster or ClusterUpdate: the generation of the original whose spec it has, and when
    /// the original was created, as `GENERATION/TIME`. On the original at a restored hub: the same value, once it
    /// has taken over the spec of the copy.
    public static let told = "corbel.dev/told-generation"
    /// On a Secret that a pivot has brought to the site: a random value, which keeps the digest of the pivot from
    /// revealing the content.
    public static let salt = "corbel.dev/salt"
    /// On a ClusterUpdate: the number of the attempt that a user allows after a halt. On a HostMachine: the number of
    /// the attempt to join that a user requests.
    public static let retry = "corbel.dev/retry"
}

/// Finalizers of kinds for which `CorbelAPI` defines none.
public enum Finalizer {
    public static let edgeCluster = "edgecluster.corbel.dev"
    public static let cluster = "cluster.cluster.x-k8s.io"
}

/// Cluster API's type of the Secrets that belong to a cluster.
public let clusterSecretType = "cluster.x-k8s.io/secret"

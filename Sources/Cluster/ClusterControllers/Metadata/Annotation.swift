public import CorbelAPI

/// Annotations and labels that the reconcilers write for each other.
public enum Annotation {
    /// On a Cluster: the revision whose layers run. On a Machine: the revision that it starts with.
    public static let revision = "corbel.dev/revision"
    /// On an EdgeCluster that was created from a snapshot: it does not start until a ClusterRestore starts it.
    public static let awaitsRestore = "corbel.dev/awaits-restore"
    /// On an object whose change or deletion destroys a last copy: the name with which a user confirms that.
    public static let confirmDataLoss = "corbel.dev/confirm-data-loss"
    /// On a Cluster whose layers have probes: the host whose removal has last ended, a space, and the time.
    public static let lastRemoval = "corbel.dev/last-removal"
    /// On a Cluster whose layers have hooks for the removal of hosts: the hosts that have left and whose hooks have not
    /// finished, as a JSON object with the UIDs of their Machines.
    public static let removedHosts = "corbel.dev/removed-hosts"
    /// On a deleted Machine: its `pre-host-removal` hooks have finished, or are skipped.
    public static let removalHooksDone = "corbel.dev/removal-hooks-done"
    /// On a Machine: the name of its EdgeHost.
    public static let host = "corbel.dev/host"
    /// On a Machine: `Init` for the host that initialises the cluster, `Join` for all others.
    public static let bootstrapMode = "corbel.dev/bootstrap-mode"
    /// On an EdgeControlPlane or a MachineSet: which spare replaced which failed host, as a JSON object of names.
    public static let replacements = "corbel.dev/replacements"
    /// On a MachineDeployment or an EdgeControlPlane whose pool sets no replicas: the number of active hosts.
    public static let activeReplicas = "corbel.dev/active-replicas"
    /// On the same: the number that a user scaled it to, unless that is all of the pool's hosts.
    public static let scaledTo = "corbel.dev/scaled-to"
    /// On a Machine: its host is dead, and nothing waits for its agent.
    public static let hostIsDead = "corbel.dev/host-is-dead"
    /// On a deleted Machine: the ID of its datastore member, once that has been removed. Cluster API's own
    /// CustomResourceDefinition would drop such a field of the status.
    public static let removedDatastoreMember = "corbel.dev/removed-datastore-member"
    /// On a provisioned Machine: its `InstanceState`.
    public static let instanceState = "infrastructure.corbel.dev/state"
    /// On a provisioned Machine and its EdgeHost: the name of the instance.
    public static let instance = "infrastructure.corbel.dev/instance"
    /// On a provisioned Machine: the digest of the key that has used its token.
    public static let hostKey = "infrastructure.corbel.dev/host-key"
    /// On a control-plane HostMachine: when it was allowed to join.
    public static let admitted = "corbel.dev/admitted"
    /// On a HostMachine: when it last got a `RetriedTask`, by the controller's clock.
    public static let retriedTaskSince = "corbel.dev/retried-task-since"
    /// On the HostMachine that tries its previous OS image if need be: the `ImageFallback`, as JSON.
    public static let imageFallback = "corbel.dev/image-fallback"
    /// On a control-plane HostMachine: its last `RenewalAttempt`, as JSON.
    public static let certificateRenewal = "corbel.dev/certificate-renewal"
    /// On a Machine: a MachineHealthCheck has marked it for replacement (Cluster API).
    public static let remediate = "cluster.x-k8s.io/remediate-machine"
    /// On a Node: the requester of the `DisruptionRequest` for which it is cordoned.
    public static let cordonedBy = "corbel.dev/cordoned-by"
    /// On a Node: a user had cordoned it before, and it stays cordoned.
    public static let cordonedBefore = "corbel.dev/cordoned-before"
    /// On a Node: the keys of the labels that its pool has set, separated by commas (Cluster API).
    public static let labelsFromMachine = "cluster.x-k8s.io/labels-from-machine"
    /// On a Node: the taints that its pool has set, as `key:effect`, separated by commas (Cluster API).
    public static let taintsFromMachine = "cluster.x-k8s.io/taints-from-machine"
    /// On a control-plane Node: the site has removed the label by which kubeadm excludes it from load balancers.
    public static let servesLoadBalancers = "corbel.dev/serves-load-balancers"
    /// On a site's copy of an EdgeCluster: the original is being deleted, and the site deletes its cluster.
    public static let deleting = "corbel.dev/deleting"
    /// On an EdgeCluster and its ClusterUpdates at a restored hub: the time of the backup. The hub leaves them
    /// alone until the site has reported its state.
    public static let restored = "corbel.dev/restored"
    /// On a PackRegistry: any text, such as the time. When it changes, the hub reads the catalogue again.
    public static let syncRequested = "corbel.dev/sync-requested"
    /// On a ClusterUpdate: the number of the attempt that a user allows after a halt. On a HostMachine: the number of
    /// the attempt to join that a user requests.
    public static let retry = "corbel.dev/retry"
}

extension Resource {
    /// Whether the object comes from a backup and may be outdated. To the cluster controllers, this is a pause.
    public var isRestored: Bool { annotation(Annotation.restored) != nil }
}

extension EdgeCluster {
    /// Why this hub must change nothing of the cluster, its hosts or its machines; `nil` if it may.
    ///
    /// What the hub knows of a restored cluster may be outdated, and another hub may manage a moving one. Only the code
    /// that ends these two states tells them apart.
    public var hubBlocker: String? {
        if isMoving { return "the cluster is moving between hubs, or has left this one" }
        return isRestored ? "the hub was restored from a backup, and the cluster's site has not reported since" : nil
    }

    /// Whether this hub may change the cluster, its hosts and its machines. See ``hubBlocker``.
    public var hubMayAct: Bool { hubBlocker == nil }
}

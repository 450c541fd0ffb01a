/// The hub's request that a host prepare to start a cluster from a snapshot: `EdgeHost.status.restoreRequest`. The host
/// receives it through its session, so it needs nothing of its site.
///
/// The host is claimed by the cluster, and named in the pool of its control plane. It may be a member whose Kubernetes
/// works, a member whose Kubernetes is down, or a new host without Kubernetes. A restore takes these steps on it:
///
/// 1. **Prepare**, beside whatever else it runs, and without changing any of that. The host gets the EtcdSnapshot and
///    the key's Secret from the hub. It takes the archive from its own disk if it has it, and otherwise from where the
///    snapshot's status says. It opens the archive, checks that it is of `clusterName`, and restores the data into a
///    scratch directory, with the tools of `target`. It reports a ``RestorePreparation``.
/// 2. **Reset**, as after a force-detach: a task with `forgetSite` in a HostMachine at the hub. All hosts get it. A
///    reset keeps what was prepared, the host's snapshots and the data of workloads, and moves etcd's data aside.
/// 3. **Bootstrap** in the mode `Init`, with `id` in `TaskParameters.restore`. The host may have to install the task's
///    system and reboot first. It starts the control plane with the prepared CAs and data, and never with empty ones:
///    if nothing is prepared under that ID, the task fails. A failed task is repeated under another task ID. The
///    task's revision is a copy of `target.revision` under another name.
/// 4. The usual **pivot**, whose import replaces Corbel's objects in the restored data. The other hosts join as usual.
///
/// The request stays the same until the pivot is committed, or the restore is cancelled or has failed. When the
/// session brings no request, or one with another `id`, the host deletes what it has prepared, with the
/// key and all plaintext. A session that ends withdraws nothing.
public struct RestoreRequest: NestedObject {
    public final class Fields: Sendable {
        public let id = Field<String>("id", "The UID of the ClusterRestore.")
        public let clusterName = Field<String>("clusterName", "The name of the EdgeCluster.")
        public let snapshotName = Field<String>("snapshotName", "The name of the EtcdSnapshot at the hub.")
        public let keySecret = Field<String>(
            "keySecretName", "The Secret with the private key. The host may read it as long as it has this request.")
        public let target = Field<HostState?>("target", "What the hosts ran when the snapshot was taken.")
        public let restoresVolumes = Field<Bool>(
            "volumes", "Whether pods with volumes have to wait until their data is back.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// A host's report on its ``RestoreRequest``: `EdgeHost.status.restorePreparation`. The host writes it when it changes.
/// The hub ignores a report with another ID, and removes the report together with the request.
public struct RestorePreparation: NestedObject {
    public final class Fields: Sendable {
        public let id = Field<String>("id", "The ID of the request.")
        public let phase = Field<Phase>("phase", "The phase of the preparation.", ifAbsent: .preparing)
        public let message = Field<String>(
            "message", "The current step, or what went wrong.", .length(0...1000), .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Phase: String, CaseIterable, FieldValue {
        /// The host is working, or retries after an error that may pass, such as a failed download.
        case preparing = "Preparing"
        /// Everything that the Bootstrap task needs of the snapshot is durably on the host's disk. The hub now resets
        /// the cluster's hosts.
        case prepared = "Prepared"
        /// Another attempt would not help: the key is wrong, or the archive is damaged or of another cluster.
        case failed = "Failed"
    }
}

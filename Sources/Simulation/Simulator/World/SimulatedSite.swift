import CorbelAPI

/// A site with one cluster: its API server's objects, its etcd, and its end of the link to the hub.
struct SimulatedSite {
    /// The name of the EdgeCluster.
    let cluster: String
    /// The indices of its machines in the world, including spares.
    let hosts: Range<Int>
    var apiServer: SimulatedAPIServer
    var etcd = SimulatedEtcd()
    var linkIsCutUntil = SimulatedWorld.start
    /// Until `linkIsIntermittentUntil`, the link is up only for the first two minutes of each `linkPeriod`.
    var linkPeriod = Duration.zero
    var linkIsIntermittentUntil = SimulatedWorld.start
    /// Whether a user waits for the cluster to be gone, to create it again.
    var awaitsRecreation = false
    /// Whether agents report outages of the site to the hub.
    var reportsOutages = false
    /// When a user retries a request that found the hub down, or that a restored hub rejected.
    var retriesAt = SimulatedWorld.start
    /// Incremented whenever the site's etcd cluster is created anew.
    private(set) var incarnation = 1
    /// While this is true, agents write no status, because the pivot is moving their HostMachines.
    var isPivoting = false
    /// The position at which the link last had nothing to copy.
    var linkIsIdleAt: LinkPosition?
    /// When the containers of each pod started or will start, by the pod's UID.
    var starts: [String: ContainerStart] = [:]
    /// The node that has the volumes of a pod, by pod.
    var volumeNodes: [ObjectKey: String] = [:]
    /// The position at which Kubernetes' controllers had nothing to do.
    var workloadsIdleAt: WorkloadPosition?
    /// The position at which pods were last counted, in a rehearsal.
    var countedAt: WorkloadPosition?

    struct ContainerStart {
        var host: Int
        var boot: Int
        var at: Timestamp
    }

    /// Everything that workloads depend on, except time.
    struct WorkloadPosition: Hashable {
        private let revisions: [Int]
        private let kubelets: [Int?]

        /// - Parameter kubelets: The boot of each host, `nil` if its kubelet is unreachable.
        init(_ apiServer: SimulatedAPIServer, kubelets: [Int?]) {
            revisions = ([Node.groupKind, Pod.groupKind, PodDisruptionBudget.groupKind] + SimulatedWorld.workloadKinds)
                .map(apiServer.revision(of:))
            self.kubelets = kubelets
        }
    }

    /// The revisions of the kinds that the link copies.
    struct LinkPosition: Hashable {
        private let hub: [Int]
        private let site: [Int]

        init(hub: SimulatedAPIServer, site: SimulatedAPIServer) {
            let kinds = [
                EdgeCluster.groupKind, ClusterRevision.groupKind, ClusterUpdate.groupKind, Secret.groupKind,
            ]
            self.hub = kinds.map(hub.revision(of:))
            self.site = kinds.map(site.revision(of:))
        }
    }

    /// Discards everything that etcd stored, once its last member is gone.
    mutating func loseEtcd() {
        incarnation += 1
        apiServer = SimulatedAPIServer("\(cluster).\(incarnation)")
        etcd = SimulatedEtcd(hasRoles: etcd.hasRoles)
        isPivoting = false
        linkIsIdleAt = nil
        starts = [:]
        volumeNodes = [:]
        workloadsIdleAt = nil
        countedAt = nil
    }

    init(cluster: String, hosts: Range<Int>) {
        self.cluster = cluster
        self.hosts = hosts
        apiServer = SimulatedAPIServer(cluster)
    }
}

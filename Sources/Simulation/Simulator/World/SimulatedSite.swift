import CorbelAPI

/// A site with one cluster: its API server's objects, its etcd, and its end of the link to the hub.
struct SimulatedSite {
    /// The name of the EdgeCluster.
    let cluster: String
    /// The indices of its machines in the world, including spares.
    let hosts: Range<Int>
    var plane: SimulatedPlane
    var etcd = SimulatedEtcd()
    var linkIsCutUntil = SimulatedWorld.start
    /// For a link that is rarely up: the period, of which it is up for two minutes, and until when this lasts.
    var linkPeriod = Duration.zero
    var linkIsRareUntil = SimulatedWorld.start
    /// Whether a user waits for the cluster to be gone, to create it again.
    var awaitsRecreation = false
    /// When a user tries again what a restored hub has refused.
    var retriesAt = SimulatedWorld.start
    /// The number of times that its etcd has been created.
    private(set) var lives = 1
    /// Holds back the agents' reports while a pivot carries their machines.
    var isPivoting = false
    /// The revisions of the planes at which the link had nothing to carry.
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
        init(_ plane: SimulatedPlane, kubelets: [Int?]) {
            revisions = ([Node.groupKind, Pod.groupKind, PodDisruptionBudget.groupKind] + SimulatedWorld.workloadKinds)
                .map(plane.revision(of:))
            self.kubelets = kubelets
        }
    }

    /// The revisions of the kinds that a link carries.
    struct LinkPosition: Hashable {
        private let hub: [Int]
        private let site: [Int]

        init(hub: SimulatedPlane, site: SimulatedPlane) {
            let kinds = [
                EdgeCluster.groupKind, ClusterRevision.groupKind, ClusterUpdate.groupKind, Secret.groupKind,
            ]
            self.hub = kinds.map(hub.revision(of:))
            self.site = kinds.map(site.revision(of:))
        }
    }

    /// Discards everything that etcd stored, once its last member is gone.
    mutating func loseEtcd() {
        lives += 1
        plane = SimulatedPlane("\(cluster).\(lives)")
        etcd = SimulatedEtcd()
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
        plane = SimulatedPlane(cluster)
    }
}

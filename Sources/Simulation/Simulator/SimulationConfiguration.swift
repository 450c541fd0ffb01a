import ClusterControllers
public import ControlLoop
import CorbelAPI
public import HostStateMachine
import Revisions

/// The world that is simulated, and the reconcilers in it.
public struct SimulationConfiguration: Sendable {
    /// A cluster, its hosts by name, and spare machines that are registered and belong to no cluster.
    public struct Cluster: Sendable, Hashable {
        public var name: String
        public var controlPlane: [String]
        public var workers: [String]
        public var spares: [String]
        /// Whether the datastore is dqlite instead of etcd.
        var usesDqlite = false

        public init(_ name: String, controlPlane: [String], workers: [String] = [], spares: [String] = []) {
            self.name = name
            self.controlPlane = controlPlane
            self.workers = workers
            self.spares = spares
        }

        /// Whether a provider creates the hosts, whose names are then all that the pools allow.
        var isProvisioned = false

        var hosts: [String] { controlPlane + workers }
        var machines: [String] { hosts + spares }
    }

    public var clusters: [Cluster]
    /// Faulty reconcilers that a test adds to the production ones.
    public var plantedAtSite: [any Reconciler] = []
    public var plantedAtHub: [any Reconciler] = []
    /// The configuration of every host's `HostStateMachine`.
    public var hosts = HostStateMachine.Configuration()
    /// The names of production reconcilers that a test disables.
    public var disabledReconcilers: Set<String> = []

    var resolver: any RevisionResolver = SimulatedProfiles()
    /// The system that is installed on new machines.
    var image = SlotContent(
        version: SimulatedProfiles.firstSystem,
        digest: SimulatedProfiles.digest(ofSystem: SimulatedProfiles.firstSystem))
    /// The range of each step's duration. A rehearsal sets its cluster's own. These do not follow
    /// ``StepDurations/defaults``, because scripts inject faults at fixed times.
    var durations = StepDurations(seconds: [
        .download: 20...120, .write: 20...60, .restart: 17...50, .validate: 65...65, .upgrade: 10...40,
        .reconfigure: 3...5,
    ])
    /// In a rehearsal, the pools of the user's cluster.
    var pools: [HostPool]?
    /// In a rehearsal, how long the site's pods take to become ready.
    var podStartTimes = PodStartTimes()
    /// In a rehearsal, `spec.update` of the user's cluster.
    var updatePolicy = UpdatePolicy()

    public init(clusters: [Cluster]) { self.clusters = clusters }

    /// Whether a provider creates the hosts of the only cluster.
    var hasProvider: Bool { clusters.first?.isProvisioned == true }

    /// Whether DaemonSets have pods, as they do in a rehearsal. Elsewhere, one system pod on each node stands for them.
    var runsDaemonSets: Bool { isRehearsal }
    var isRehearsal: Bool { pools != nil }

    /// Whether the reconcilers and hosts are unmodified, so that runs can share a converged world.
    var isUnmodified: Bool {
        plantedAtSite.isEmpty && plantedAtHub.isEmpty && disabledReconcilers.isEmpty && hosts == .init()
    }

    func siteReconcilers(_ term: LeadershipTerm) -> [any Reconciler] {
        Reconcilers.site(term: term).filter { !disabledReconcilers.contains($0.name) } + plantedAtSite
    }

    /// A cluster of five hosts, with two spares.
    public static let one = SimulationConfiguration(clusters: [
        Cluster("edge", controlPlane: ["a", "b", "c"], workers: ["d", "e"], spares: ["f", "g"])
    ])

    /// A cluster of virtual machines: three for the control plane, and one to three workers.
    public static let cloud: SimulationConfiguration = {
        var cluster = Cluster(
            "edge", controlPlane: (1...3).map { "edge-masters-\($0)" }, workers: (1...3).map { "edge-workers-\($0)" })
        cluster.isProvisioned = true
        return SimulationConfiguration(clusters: [cluster])
    }()

    /// Five clusters of one to seven hosts, twenty in total, at one hub, with six spares.
    public static let mixed = SimulationConfiguration(clusters: [
        Cluster("clinic", controlPlane: ["c1"], spares: ["c2", "c3"]),
        Cluster("depot", controlPlane: ["d1", "d2", "d3"], spares: ["d4"]),
        Cluster("factory", controlPlane: ["f1", "f2", "f3", "f4", "f5"], workers: ["f6", "f7"], spares: ["f8"]),
        Cluster("office", controlPlane: ["o1"], workers: ["o2", "o3"], spares: ["o4"]),
        Cluster("shop", controlPlane: ["s1", "s2", "s3"], workers: ["s4", "s5", "s6"], spares: ["s7"]),
    ])

    /// The clusters of ``mixed``, with dqlite.
    public static let dqlite = SimulationConfiguration(
        clusters: mixed.clusters.map { cluster in
            var cluster = cluster
            cluster.usesDqlite = true
            return cluster
        })
}

public import ControlLoop
import CorbelAPI
public import HostStateMachine
import ClusterControllers
import Revisions

/// The world that is simulated, and the reconcilers in it.
public struct SimulationConfiguration: Sendable {
    /// A cluster, its hosts by name, and spare machines that are registered and belong to no cluster.
    public struct Cluster: Sendable, Hashable {
        public var name: String
        public var controlPlane: [String]
        public var workers: [String]
        public var spares: [String]

        public init(_ name: String, controlPlane: [String], workers: [String] = [], spares: [String] = []) {
            self.name = name
            self.controlPlane = controlPlane
            self.workers = workers
            self.spares = spares
        }

        var hosts: [String] { controlPlane + workers }
        var machines: [String] { hosts + spares }
    }

    public var clusters: [Cluster]
    /// Reconcilers that a test adds to those that ship. Nothing else uses this.
    public var plantedAtSite: [any Reconciler] = []
    public var plantedAtHub: [any Reconciler] = []
    /// How hosts decide. A test may have hosts that decide differently.
    public var hosts = HostStateMachine.Configuration()
    /// The names of shipped reconcilers that a test leaves out.
    public var leftOut: Set<String> = []

    /// What creates revisions, and the system that is installed on new machines.
    var resolver: any RevisionResolver = SimulatedProfiles()
    var image = SlotContent(
        version: SimulatedProfiles.firstSystem,
        digest: SimulatedProfiles.digest(ofSystem: SimulatedProfiles.firstSystem))
    /// How long steps take, from the shortest to the longest. A rehearsal sets those of its cluster. Scripts place
    /// their faults at fixed times, so this value does not follow ``StepDurations/defaults``.
    var durations = StepDurations(seconds: [
        .download: 20...120, .write: 20...60, .restart: 17...50, .validate: 65...65, .upgrade: 10...40,
    ])
    /// The pools of the cluster, if it is a user's.
    var pools: JSONValue?
    /// How updates roll through the cluster, if a user has configured that: `spec.update`.
    var update: JSONValue?

    public init(clusters: [Cluster]) { self.clusters = clusters }

    /// Whether a test has changed nothing. The world with a running cluster is then created once for all runs.
    var isShipped: Bool { plantedAtSite.isEmpty && plantedAtHub.isEmpty && leftOut.isEmpty && hosts == .init() }

    func siteReconcilers(_ term: LeadershipTerm) -> [any Reconciler] {
        Reconcilers.site(term: term).filter { !leftOut.contains($0.name) } + plantedAtSite
    }

    /// A cluster of five hosts, with two spares.
    public static let one = SimulationConfiguration(clusters: [
        Cluster("edge", controlPlane: ["a", "b", "c"], workers: ["d", "e"], spares: ["f", "g"])
    ])

    /// Five clusters of one to seven hosts, twenty in total, at one hub, with six spares.
    public static let mixed = SimulationConfiguration(clusters: [
        Cluster("clinic", controlPlane: ["c1"], spares: ["c2", "c3"]),
        Cluster("depot", controlPlane: ["d1", "d2", "d3"], spares: ["d4"]),
        Cluster("factory", controlPlane: ["f1", "f2", "f3", "f4", "f5"], workers: ["f6", "f7"], spares: ["f8"]),
        Cluster("office", controlPlane: ["o1"], workers: ["o2", "o3"], spares: ["o4"]),
        Cluster("shop", controlPlane: ["s1", "s2", "s3"], workers: ["s4", "s5", "s6"], spares: ["s7"]),
    ])
}

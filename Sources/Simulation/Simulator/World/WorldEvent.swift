import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers

/// Something that happens in a world. An event for a process or a boot names it, and is dropped if that is gone.
enum WorldEvent: Sendable {
    // Large cases are indirect: most events are small, and the event queue moves all of them around.

    /// A controller process sends a request, receives an answer or news, or wakes up as planned.
    indirect case request(ProcessID, life: Int, ControllerRequest)
    indirect case answer(ProcessID, life: Int, ControllerStateMachine.Event)
    case watch(ProcessID, life: Int)
    case tick(ProcessID, life: Int)

    // A machine, and the agent on it.
    case powerOn(Int)
    case watchdog(Int, boot: Int)
    case agentStarts(Int, boot: Int)
    case agentRestarts(Int, boot: Int)
    case actionEnds(Int, agent: Int, number: Int)
    case agentTick(Int, agent: Int, at: Duration)
    case agentLooks(Int, agent: Int)
    case agentChecksHealth(Int, agent: Int)
    case election(Int, agent: Int)
    case dropsDead(Int, boot: Int)

    /// The site's kubelets, Kubernetes' own controllers and etcd take a step.
    case kubernetes(site: Int)
    /// The link between the site and its hub takes a step.
    case link(site: Int)
    case hubStarts
    indirect case fault(Fault)
    /// An action on a cluster; on the first one if none is named.
    indirect case act(UserAction, cluster: String?)
}

/// A controller process: the hub's, or that of a host that leads its site.
enum ProcessID: Sendable, Hashable, Comparable {
    case hub
    case site(host: Int)

    var host: Int? {
        if case .site(let host) = self { host } else { nil }
    }
}

/// A request of a controller process to its plane.
enum ControllerRequest: Sendable {
    case list(GroupKind)
    case read(ObjectKey)
    /// The intent at `results.count`, and after it those that follow.
    case perform(ControllerStateMachine.Work, results: [ControllerStateMachine.WriteResult])
}

/// A fault that strikes a world.
enum Fault: Sendable, Hashable {
    /// A machine loses power, whatever it is doing, and gets it back later.
    case powerCut(host: String, off: Duration)
    /// A machine is gone for good: broken, burnt or stolen.
    case lost(host: String)
    /// A host's agent is killed, whatever it is doing, and started again by systemd. The rest of the host continues.
    case agentKilled(host: String)
    case hubKilled(off: Duration)
    /// The link to one cluster is cut, or to all of them.
    case linkCut(Duration, cluster: String?)
    /// All links are up for only two minutes of every period.
    case rareLinks(every: Duration, for: Duration)
    /// Watches of both planes get a 410 response.
    case compaction
    /// Watches are late by this much for a while.
    case slowWatches(Duration, for: Duration)
    /// This percentage of requests is lost for a while, half of them after they took effect.
    case lossyNetwork(percent: Int, for: Duration)
    /// The registry does not answer.
    case registryDown(Duration)
    /// A host is cut off, and continues on its own.
    case isolation(host: String, from: Neighbour?, Duration)
    /// Everything takes this many times as long on a host's disk.
    case slowDisk(host: String, factor: Int, Duration)
    /// Stored data that a host does not read at the moment is corrupted.
    case bitRot(host: String, StoredPart)
    /// A host's disk is full for a while.
    case fullDisk(host: String, Duration)
    /// The clock of a host is changed, or the hub's if no host is named.
    case clockStep(host: String?, Duration)
    /// Watches deliver everything twice for a while.
    case doubledWatches(for: Duration)
    /// An image of a workload cannot be pulled for a while.
    case missingImage(String, for: Duration)
    /// kube-proxy crashes on a host for a while.
    case failingSystemPod(host: String, Duration)
    /// A step of a host fails for a while, or a number of times.
    case failingStep(FallibleStep, host: String, Failing)

    /// The Kubernetes certificates on a host expire after this time.
    case shortCertificates(host: String, for: Duration)

    /// Whether the fault strikes as soon as it is injected. A step fails only when its host takes it.
    var strikesAtOnce: Bool { if case .failingStep = self { false } else { true } }

    static let failedStep = "failing host step"

    /// The name in the table of faults.
    var name: String {
        switch self {
        case .powerCut: "power cut"
        case .lost: "machine lost"
        case .agentKilled: "agent killed"
        case .hubKilled: "hub killed"
        case .linkCut: "link cut"
        case .rareLinks: "links rarely up"
        case .compaction: "compaction"
        case .slowWatches: "late watch events"
        case .lossyNetwork: "lost requests"
        case .registryDown: "registry down"
        case .isolation(_, from: nil, _): "host cut off"
        case .isolation(_, from: .hub?, _): "host cut off from the hub"
        case .isolation(_, from: .site?, _): "host cut off at its site"
        case .slowDisk: "slow disk"
        case .bitRot: "bit rot"
        case .fullDisk: "disk full"
        case .clockStep: "clock step"
        case .doubledWatches: "duplicate watch events"
        case .missingImage: "missing workload image"
        case .failingSystemPod: "failing system pod"
        case .failingStep: Self.failedStep
        case .shortCertificates: "expiring certificates"
        }
    }
}

/// What a host is cut off from: everything, if none is given.
enum Neighbour: String, Sendable, Hashable { case hub, site }

/// What can rot on a disk: a copy of the boot variables, the journal, or the slot that is not in use.
enum StoredPart: String, Sendable, Hashable, CaseIterable { case variables, journal, slot }

/// An action of a user.
enum UserAction: Sendable, Hashable {
    case setVariable(String, String)
    /// Approve the pending update; with its downtime, also outside the maintenance windows.
    case approve(downtime: Bool)
    /// Let updates take hosts down only in a window that opens after a while, every day.
    case window(after: Duration, for: Duration)
    case pause
    case resume
    case abort
    /// Allow a halted rollout another attempt.
    case retry
    /// Add hosts to a pool.
    case add([String], pool: String)
    /// Remove hosts from the pools that name them.
    case remove([String])
    /// Put a host in the place of another.
    case replace(String, by: String)
    /// Have a host left alone, or no longer.
    case maintain(host: String, Bool)
    /// Have hosts stand by as spares, which replace failed hosts of a pool.
    case standBy([String], pool: String)
    /// Let this many hosts of a pool be unavailable at a time.
    case maxUnavailable(pool: String, Int)
    /// Delete the cluster.
    case delete
    /// Create the cluster again, as soon as it is gone.
    case make
    /// Back the hub up.
    case backup
    /// Replace the hub with its last backup.
    case restore
    /// Give up the site as lost.
    case reclaim

    // At the site, bypassing the hub:

    /// Run a workload of the user's own with this many pods.
    case run(String, pods: Int)
    /// Let this many pods of a workload be down, and no more, by its budget.
    case spare(String, pods: Int)
    /// Change the number of pods of a profile's workload.
    case meddle(String, pods: Int)
    /// Scale a pool to this many hosts.
    case scale(pool: String, to: Int)
    case cordon(host: String)
    case uncordon(host: String)
}

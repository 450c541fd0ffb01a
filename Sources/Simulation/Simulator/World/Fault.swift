/// A fault that is injected into a world.
enum Fault: Sendable, Hashable {
    /// A machine loses power, whatever it is doing, and gets it back later.
    case powerCut(host: String, off: Duration)
    /// A machine is lost permanently.
    case lost(host: String)
    /// A host's agent is killed, whatever it is doing, and started again by systemd. The rest of the host continues.
    case agentKilled(host: String)
    case hubKilled(off: Duration)
    /// The link to one cluster is cut, or to all of them.
    case linkCut(Duration, cluster: String?)
    /// All links are up for only two minutes of every period.
    case intermittentLinks(every: Duration, for: Duration)
    /// All API servers compact their logs, so watches that are behind get a 410 response.
    case compaction
    /// Watches are late by this much for a while.
    case slowWatches(Duration, for: Duration)
    /// This percentage of requests is lost for a while, half of them after they took effect.
    case lossyNetwork(percent: Int, for: Duration)
    /// The registry is unreachable.
    case registryDown(Duration)
    /// A host is cut off, and continues on its own.
    case isolation(host: String, from: Neighbour?, Duration)
    /// Everything takes this many times as long on a host's disk.
    case slowDisk(host: String, factor: Int, Duration)
    /// Stored data that the host is not using is corrupted.
    case bitRot(host: String, StoredPart)
    /// A host's disk is full for a while.
    case fullDisk(host: String, Duration)
    /// The clock of a host is changed, or the hub's if no host is named.
    case clockStep(host: String?, Duration)
    /// Watches deliver everything twice for a while.
    case duplicateWatches(for: Duration)
    /// An image of a workload cannot be pulled for a while.
    case missingImage(String, for: Duration)
    /// kube-proxy crashes on a host for a while.
    case failingSystemPod(host: String, Duration)
    /// A step of a host fails for a while, or a number of times.
    case failingStep(FallibleStep, host: String, FailureExtent)

    /// The Kubernetes certificates on a host expire after this time.
    case expiringCertificates(host: String, for: Duration)

    /// Whether the fault takes effect when it is injected. A step fails only when its host runs it.
    var isImmediate: Bool { if case .failingStep = self { false } else { true } }

    static let failedStep = "failing host step"

    /// The name in the coverage table.
    var name: String {
        switch self {
        case .powerCut: "power cut"
        case .lost: "machine lost"
        case .agentKilled: "agent killed"
        case .hubKilled: "hub killed"
        case .linkCut: "link cut"
        case .intermittentLinks: "intermittent links"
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
        case .duplicateWatches: "duplicate watch events"
        case .missingImage: "missing workload image"
        case .failingSystemPod: "failing system pod"
        case .failingStep: Self.failedStep
        case .expiringCertificates: "expiring certificates"
        }
    }
}

/// What a host is cut off from: everything, if none is given.
enum Neighbour: String, Sendable, Hashable { case hub, site }

/// What bit rot can corrupt: a copy of the boot variables, the journal, or the inactive slot.
enum StoredPart: String, Sendable, Hashable, CaseIterable { case variables, journal, slot }

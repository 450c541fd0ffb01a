import CorbelAPI
import HostStateMachine

/// A step that may fail, on a host or in an API server that is called on its behalf.
enum FallibleStep: String, Sendable, Hashable, CaseIterable {
    case download, write, variables, commit, reboot
    case configuration, restart
    case bootstrap, upgrade, undo
    case snapshot, leadership, renewal
    /// Evictions from the host's node.
    case drain

    /// The step that an action performs; `nil` for one that does not fail by itself.
    init?(_ operation: HostAction.Operation) {
        switch operation {
        case .downloadImage: self = .download
        case .writeSlot, .prepareSlot: self = .write
        case .setBootVariables: self = .variables
        case .commit: self = .commit
        case .reboot: self = .reboot
        case .applyConfiguration: self = .configuration
        case .restartServices: self = .restart
        case .runSteps(.bootstrap): self = .bootstrap
        case .runSteps(.upgradeKubernetes): self = .upgrade
        case .runSteps(.undoUpgrade): self = .undo
        case .snapshotEtcd: self = .snapshot
        case .moveEtcdLeader: self = .leadership
        case .renewCertificates: self = .renewal
        case .writeJournal, .rewriteJournal, .confirmEtcdQuorum, .removeEtcdMember, .resetHost, .forgetSite,
            .report, .scheduleTick, .cancel:
            return nil
        }
    }

    /// The error that the failing step returns.
    var failure: HostFailure {
        switch self {
        case .download: HostFailure(.digestMismatch, "the downloaded image has another digest")
        case .write, .variables, .commit, .configuration: HostFailure(.io, "the device reports an error")
        case .reboot, .restart: HostFailure(.commandFailed, "systemctl ended with 1")
        case .bootstrap, .upgrade, .undo, .renewal: HostFailure(.commandFailed, "kubeadm ended with 127")
        case .snapshot, .leadership: HostFailure(.timeout, "etcdctl timed out")
        case .drain: HostFailure(.unavailable, "a webhook does not answer")
        }
    }
}

/// How long a step fails.
enum Failing: Sendable, Hashable, CustomStringConvertible {
    case times(Int)
    case lasting(Duration)

    var description: String {
        switch self {
        case .times(let times): "\(times) times"
        case .lasting(let duration): "for \(duration)"
        }
    }
}

/// How many more times, and until when, a step fails.
struct ActiveFailure: Sendable, Hashable {
    private var left: Int
    private let end: Timestamp
    /// Whether an attempt has failed. The step may never be taken.
    private(set) var hasStruck = false

    init(_ failing: Failing, from now: Timestamp) {
        switch failing {
        case .times(let times): (left, end) = (times, now + .seconds(1_000_000_000))
        case .lasting(let duration): (left, end) = (.max, now + duration)
        }
    }

    /// Returns whether another attempt fails, and counts it.
    mutating func fails(at now: Timestamp) -> Bool {
        guard left > 0, now < end else { return false }
        left -= 1
        hasStruck = true
        return true
    }
}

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

    /// Returns the step that `operation` performs; `nil` if no failure is injected into it.
    init?(_ operation: HostAction.Operation) {
        switch operation {
        case .downloadImage, .downloadKubernetes, .agent(.download): self = .download
        case .writeSlot, .prepareSlot, .prepareKubernetes, .selectKubernetes: self = .write
        case .setBootVariables: self = .variables
        case .commit: self = .commit
        case .reboot: self = .reboot
        case .applyConfiguration, .applySite: self = .configuration
        case .restartServices: self = .restart
        case .runSteps(.bootstrap): self = .bootstrap
        case .runSteps(.upgradeKubernetes): self = .upgrade
        case .runSteps(.undoUpgrade): self = .undo
        case .snapshotDatastore: self = .snapshot
        case .moveDatastoreLeader: self = .leadership
        case .renewCertificates: self = .renewal
        case .writeJournal, .rewriteJournal, .confirmQuorum, .removeDatastoreMember, .resetHost, .forgetSite,
            .resetHostForRestore, .runStages, .agent, .report, .scheduleTick, .cancel:
            return nil
        }
    }

    /// The error that the failing step returns.
    var failure: HostFailure {
        switch self {
        case .download: HostFailure(.digestMismatch, "the downloaded image has another digest")
        case .write, .variables, .commit, .configuration: HostFailure(.io, "the device reports an error")
        case .reboot, .restart: HostFailure(.commandFailed, "systemctl exited with 1")
        case .bootstrap, .upgrade, .undo, .renewal: HostFailure(.commandFailed, "kubeadm exited with 127")
        case .snapshot, .leadership: HostFailure(.timeout, "etcdctl timed out")
        case .drain: HostFailure(.unavailable, "a webhook is unreachable")
        }
    }
}

/// How long a step fails.
enum FailureExtent: Sendable, Hashable, CustomStringConvertible {
    case times(Int)
    case lasting(Duration)

    var description: String {
        switch self {
        case .times(let times): "\(times) times"
        case .lasting(let duration): "for \(duration.goNotation)"
        }
    }
}

/// How many more times, and until when, a step fails.
struct ActiveFailure: Sendable, Hashable {
    private var left: Int
    private let end: Timestamp
    /// Whether an attempt has failed. The host may never attempt the step.
    private(set) var hasFailed = false

    init(_ failing: FailureExtent, from now: Timestamp) {
        switch failing {
        case .times(let times): (left, end) = (times, now + .seconds(1_000_000_000))
        case .lasting(let duration): (left, end) = (.max, now + duration)
        }
    }

    /// Returns whether another attempt fails, and counts it.
    mutating func fails(at now: Timestamp) -> Bool {
        guard left > 0, now < end else { return false }
        left -= 1
        hasFailed = true
        return true
    }
}

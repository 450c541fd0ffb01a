import CorbelAPI
import WebUI

/// A step that a host has taken in a rollout, or is taking.
struct RolloutStep: Sendable, Hashable {
    enum Kind: String, CaseIterable {
        case download = "Download"
        case write = "Write"
        case drain = "Drain"
        case apply = "Apply"
        case reboot = "Reboot"
        case validate = "Validate"

        /// Returns `nil` for the phases in which a host waits or has finished.
        init?(_ phase: HostTaskStatus.Phase?) {
            switch phase {
            case .downloading: self = .download
            case .writing: self = .write
            case .applying: self = .apply
            case .rebooting: self = .reboot
            case .validating: self = .validate
            case .accepted, .prepared, .done, .reverted, .failed, .refused, nil: return nil
            }
        }
    }

    var kind: Kind
    /// The start and the end, counted from the start of the rollout.
    var span: ClosedRange<Duration>

    /// Returns the steps of a host's current attempt, in the order of their starts.
    ///
    /// - Parameters:
    ///   - start: When the rollout started.
    ///   - end: When the host finished or failed, or else the present. Each host reports times by its own clock, so
    ///     they are limited to this period.
    static func all(of status: HostRolloutStatus, from start: Timestamp, to end: Timestamp) -> [RolloutStep] {
        func step(_ kind: Kind, _ first: Timestamp, _ last: Timestamp?) -> RolloutStep {
            let lower = max(min(first, end) - start, .zero)
            return RolloutStep(kind: kind, span: lower...max(min(last ?? end, end) - start, lower))
        }
        let phases = status.transitions.compactMap { entry in entry.since.map { (phase: entry.phase, since: $0) } }
        var steps = phases.indices.compactMap { index in
            Kind(phases[index].phase).map { step($0, phases[index].since, phases.dropFirst(index + 1).first?.since) }
        }
        // The leader drains a host, between the first disruption and the opening of the task's gate.
        let gateOpened = phases.first { $0.phase?.isPastGate == true }?.since
        let isDraining = status.phase == .draining || status.phase == .drained
        if let disrupted = status.startedAt, gateOpened.map({ $0 > disrupted }) ?? isDraining {
            steps.append(step(.drain, disrupted, gateOpened))
        }
        return steps.sorted { $0.span.lowerBound < $1.span.lowerBound }
    }
}

import CorbelAPI
import WebUI

extension DisplayStatus {
    /// Creates the status of a host. An unreachable host is neither healthy nor failed.
    ///
    /// - Parameter isReady: Whether the host's cluster reports it as ready.
    init(_ host: EdgeHost, isReady: Bool = true) {
        let reachable = host.condition(.reachable)?.status
        let category = HostCategory(host.state, isUnreachable: reachable == .isFalse)
        switch category {
        case .free where reachable != .isTrue, .inUse where reachable != .isTrue:
            self.init(.neutral, "No heartbeat yet")
        case .inUse where !isReady: self.init(.warning, "Not ready")
        default: self.init(category.tone, category.label)
        }
    }
}

extension EdgeHost {
    /// When the host became unreachable; `nil` unless its ``DisplayStatus`` is "Unreachable".
    var outageStart: Timestamp? {
        guard state == .ready || state == .inUse, let reachable = condition(.reachable) else { return nil }
        return reachable.status == .isFalse ? reachable.lastTransitionTime : nil
    }
}

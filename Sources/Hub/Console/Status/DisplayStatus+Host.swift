import CorbelAPI

extension DisplayStatus {
    /// Creates the status of a host. An unreachable host is neither healthy nor failed.
    ///
    /// - Parameter isReady: Whether the host's cluster reports it as ready.
    init(_ host: EdgeHost, isReady: Bool = true) {
        switch (host.state, host.condition(.reachable)?.status) {
        case (.revoked, _): self.init(.neutral, "Revoked")
        case (.unapproved, _): self.init(.attention, "Waiting for approval")
        case (.maintenance, _): self.init(.warning, "In maintenance")
        case (_, .isFalse): self.init(.neutral, "Unreachable")
        case (_, .unknown), (_, nil): self.init(.neutral, "No heartbeat yet")
        case (.ready, .isTrue): self.init(.success, "Free")
        case (.inUse, .isTrue) where !isReady: self.init(.warning, "Not ready")
        case (.inUse, .isTrue): self.init(.success, "In use")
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

public import CorbelAPI

/// Users' requests for logs and restarts, which the hub pushes over a host's session.
extension EdgeHost {
    /// Whether the hub accepts the host's heartbeats.
    public var receivesRequests: Bool { self.isApproved && !self.isRevoked }

    /// - Throws: ``UserFacingError`` unless the host ``receivesRequests``.
    public func checkReceivesRequests() throws(UserFacingError) {
        guard receivesRequests else {
            throw UserFacingError("cannot send requests to \(name): it is \(state.rawValue)")
        }
    }

    /// Returns the boot ID that a request to restart the host names.
    ///
    /// - Throws: ``UserFacingError`` if the host has reported none.
    public func bootToEnd() throws(UserFacingError) -> String {
        guard let bootID = self.bootID else {
            throw UserFacingError(
                "\(name) has never connected to the hub",
                hint: "install and start the machine, and wait until `corbel host list` shows it as reachable")
        }
        return bootID
    }

    /// Describes when the host will receive a request.
    public var requestDelivery: String {
        if isTrue(.reachable) { return "\(name) is reachable, and receives the request at once" }
        let since = condition(.reachable)?.lastTransitionTime.map { " since \($0)" } ?? ""
        return "\(name) has been unreachable\(since); it receives the request when it reconnects"
    }
}

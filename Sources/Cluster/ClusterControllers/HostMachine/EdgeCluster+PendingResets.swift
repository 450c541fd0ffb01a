public import CorbelAPI

extension EdgeCluster {
    /// Whether a host is in `pendingReset` and not yet in `resetCompleted`.
    func awaitsReset(_ host: String) -> Bool { self.pendingReset.contains(host) && !self.resetCompleted.contains(host) }

    /// The hosts that are in `pendingReset` and not yet in `resetCompleted`.
    public var awaitingReset: Set<String> { Set(self.pendingReset).subtracting(self.resetCompleted) }

    /// Whether a host is a spare of one of the pools, and has not taken over.
    public func holdsInReserve(_ host: String) -> Bool {
        self.pools.contains { $0.spares.contains(host) } && !self.members.contains(host)
            && !awaitingReset.contains(host)
    }
}

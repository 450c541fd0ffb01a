public import CorbelAPI

extension ProposedChange {
    /// Only this many of the newest updates count.
    private static let precedentLimit = 5

    /// Sets ``precedents`` from the completed updates that had the same impact on the same layers and hosts.
    ///
    /// - Parameter history: The updates of the cluster.
    public mutating func findPrecedents(in history: [ClusterUpdate]) {
        let kind = plan.record.impacts
        let durations = history.sortedByStart.compactMap { update -> Duration? in
            guard update.phase == .completed, let start = update.startedAt, let end = update.completedAt, start <= end,
                update.plan.impacts == kind
            else { return nil }
            return .seconds((end - start).components.seconds)
        }
        precedents = Array(durations.suffix(Self.precedentLimit))
    }
}

extension PlanRecord {
    fileprivate var impacts: Set<[String]> {
        let layers = self.layers.map { ["layer", $0.name, $0.impact.rawValue] }
        return Set(layers + self.hosts.map { ["host", $0.name, $0.impact.rawValue] })
    }
}

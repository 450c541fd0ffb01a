public import CorbelAPI

extension ForecastRecord.Workload {
    /// Whether the workload is removed, stays down, loses all of several pods at once, or violates its disruption
    /// budget. A single pod without a budget is unavailable during every drain, which does not count.
    public var isHarmed: Bool {
        let losesRedundancy = self.pods > 1 && losesAllPods
        return self.isRemoved || self.isDown || losesRedundancy || violatesBudget
    }

    /// Returns a human-readable line, such as `till/till: 1 of 2 pods stay ready, fewer than all for 40s`.
    ///
    /// - Parameter duration: Formats an estimate.
    public func line(_ duration: (ForecastRecord.Estimate) -> String) -> String {
        if self.isRemoved { return "\(path): is removed" }
        let ready = losesAllPods ? "no pod stays ready" : "\(self.stayReady) of \(self.pods) pods stay ready"
        let budget = violatesBudget ? ", but its budget requires \(self.mustStay)" : ""
        if self.isDown { return "\(path): \(ready)\(budget), and none is ready at the end" }
        guard let shortage = self.shortage, shortage.atMost > .zero else { return "\(path): \(ready)\(budget)" }
        if self.pods == 1 && losesAllPods { return "\(path): not ready for \(duration(shortage))\(budget)" }
        return "\(path): \(ready)\(budget), fewer than all for \(duration(shortage))"
    }

    private var path: String { "\(self.namespace)/\(self.name)" }
    private var losesAllPods: Bool { self.pods > 0 && self.stayReady == 0 }
    private var violatesBudget: Bool { self.stayReady < self.mustStay }
    private var longestShortage: Duration { self.shortage?.atMost ?? .zero }

    fileprivate var isAffected: Bool { isHarmed || self.stayReady < self.pods || longestShortage > .zero }

    /// A sort key that puts the most affected workload first.
    fileprivate var rank: (Int, Duration, Duration, String) {
        let loss = isHarmed ? (losesAllPods ? 0 : violatesBudget ? 1 : 2) : losesAllPods ? 3 : 4
        let typical: Duration = self.shortage?.typical ?? .zero
        return (loss, .zero - typical, .zero - longestShortage, path)
    }
}

extension Sequence<ForecastRecord.Workload> {
    /// The most affected workload, or `nil` if all pods stay ready.
    public var worst: ForecastRecord.Workload? { filter { $0.isAffected }.min { $0.rank < $1.rank } }
}

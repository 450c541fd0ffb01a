import CorbelAPI

extension HostMachine {
    /// The most urgent problem of the host's clock; `nil` if the host reports none.
    var clockFinding: HealthStatus.Finding? {
        guard let clock = self.clock else { return nil }
        func finding(_ reason: HealthStatus.Reason, _ problem: String) -> HealthStatus.Finding {
            HealthStatus.Finding(level: .yellow, reason: reason, message: "the clock of \(self.hostName) \(problem)")
        }
        let remedy = "name a time server in spec.site.ntpServers, or set the clock in the local UI"
        if let offset = clock.siteOffset {
            return finding(
                .clockSkew,
                "is \(Self.describe(offset)) the control plane's: give all hosts the same time servers, and see "
                    + "`chronyc sources` on the host")
        }
        if let offset = clock.hubOffset {
            return finding(.clockSkew, "is \(Self.describe(offset)) the hub's: if the hub's is right, \(remedy)")
        }
        guard clock.isUnverified else { return nil }
        return finding(.clockUnverified, "was implausible at a boot: check its battery, and \(remedy)")
    }

    /// Returns a text such as "about 3 hours behind".
    private static func describe(_ seconds: Int) -> String {
        let units: [(name: String, seconds: UInt)] = [("days", 86_400), ("hours", 3600), ("minutes", 60)]
        let unit = units.first { seconds.magnitude >= 2 * $0.seconds } ?? (name: "seconds", seconds: 1)
        let count = (seconds.magnitude + unit.seconds / 2) / unit.seconds
        return "about \(count) \(unit.name) \(seconds < 0 ? "behind" : "ahead of")"
    }
}

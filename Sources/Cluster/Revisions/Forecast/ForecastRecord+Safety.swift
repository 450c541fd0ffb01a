public import CorbelAPI

extension ForecastRecord {
    /// Reads an update's forecast, and derives `isSafe` from its other fields. Returns `nil` if the update was not
    /// rehearsed, or the forecast is for another revision.
    ///
    /// - Parameter preflight: A later check, whose findings replace those from the time of the rehearsal.
    public init?(of update: ClusterUpdate, after preflight: Preflight? = nil) {
        guard var forecast = update.forecast, forecast.toRevision == update.toRevision, forecast.isSafe != nil else {
            return nil
        }
        if let preflight { forecast.findings = preflight.findings }
        forecast.isSafe = !forecast.isUnsafe && forecast.notRehearsed.isEmpty
        self = forecast
    }

    /// Whether the forecast shows a problem. A forecast with effects in `notRehearsed` may be neither safe nor unsafe.
    public var isUnsafe: Bool {
        self.ending != .completes || !dangers.isEmpty || self.workloads.contains { $0.isHarmed }
            || self.findings.contains { $0.severity != .warns }
    }

    /// Descriptions of the fault scenarios that violate an invariant, or take down the cluster's API or a workload.
    public var dangers: [String] { self.faultScenarios.filter { $0.isDangerous }.compactMap { $0.text } }
}

extension ForecastRecord.FaultScenario {
    fileprivate var isDangerous: Bool {
        guard self.workloadsDown.isEmpty else { return true }
        return switch self.ending {
        case .completes: false
        case .violatesAnInvariant: true
        case .haltsSafely, .waits, nil: !self.isAPIAvailable
        }
    }
}

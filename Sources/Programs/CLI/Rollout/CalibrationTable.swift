import APIMachinery
import CorbelAPI
import Reports
import Revisions

/// A comparison of an update's forecast with what happened, for display.
struct CalibrationTable: Sendable {
    let update: ClusterUpdate

    /// A row for each host and one for the total: the expected time, the actual time, and whether the forecast held.
    var text: String {
        guard let calibration = ForecastCalibration(of: update) else { return "" }
        let hosts = calibration.hosts.map { host in
            [host.name, Self.cell(host.start), Self.cell(host.end), Self.verdict([host.start, host.end])]
        }
        let total = ["total", "", Self.cell(calibration.total), Self.verdict([calibration.total])]
        let title = "\nForecast and actual times, from the first step:\n"
        return title + TextTable(["Host", "Start", "End", "Within"], hosts + [total]).text
    }

    private static func cell(_ comparison: ForecastCalibration.Comparison?) -> String {
        comparison.map { "\($0.expected.text): \($0.actual.goNotation)" } ?? ""
    }

    private static func verdict(_ comparisons: [ForecastCalibration.Comparison?]) -> String {
        let known = comparisons.compactMap(\.self)
        return known.isEmpty ? "" : known.allSatisfy(\.isWithin) ? "yes" : "no"
    }
}

import APIMachinery
import CorbelAPI
import Revisions

/// How long the pods of a site's workloads have taken to become ready.
struct PodStartTimes: Sendable {
    private var byWorkload: [ObjectKey: Duration] = [:]
    /// The median of the workloads, which a new workload is assumed to need.
    private var usual: Duration?

    init() {}

    init(of site: SiteWorkloads) {
        // The slower pods of a workload have waited for something else, such as the pod network of a new cluster.
        byWorkload = Dictionary(grouping: site.pods, by: \.workloadKey).compactMapValues {
            $0.compactMap(\.startTime).min()
        }
        usual = ForecastRecord.Estimate(Array(byWorkload.values))?.typical
    }

    /// The range for the pods of a workload; `nil` if the site has reported no times.
    subscript(workload: ObjectKey) -> ClosedRange<Duration>? {
        (byWorkload[workload] ?? usual).map { $0 * 0.8...$0 * 1.2 }
    }
}

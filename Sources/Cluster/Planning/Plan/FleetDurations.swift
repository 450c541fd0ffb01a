import CorbelAPI
import Revisions

/// Limits the number of rehearsals in a plan for many clusters.
///
/// Step durations are an input of a rehearsal, and each cluster has observed different ones. Clusters with similar
/// durations are therefore grouped, and each group shares one range and one rehearsal.
enum FleetDurations {
    /// The target number of groups. Up to this number of clusters, each keeps its own durations.
    static let limit = 24

    /// Returns the durations of the group of each cluster, in the order of `observed`.
    static func shared(_ observed: [StepDurations]) -> [StepDurations] {
        guard observed.count > limit else { return observed }
        let size = (observed.count + limit - 1) / limit
        var shared = observed
        // Group by the observed steps first, so that defaults are never mixed with observations.
        let byHistory = Dictionary(grouping: observed.indices) { index in
            [observed[index].ownSteps, observed[index].borrowedSteps]
        }
        for clusters in byHistory.values {
            let sorted = clusters.sorted { (observed[$0].longest, $0) < (observed[$1].longest, $1) }
            for start in stride(from: 0, to: sorted.count, by: size) {
                let group = sorted[start..<min(start + size, sorted.count)]
                let range = StepDurations(covering: group.map { observed[$0] })
                for index in group { shared[index] = range }
            }
        }
        return shared
    }
}

extension StepDurations {
    /// The sum of the steps' upper bounds.
    fileprivate var longest: Duration { Step.allCases.reduce(.zero) { $0 + self[$1].atMost } }

    /// Creates the smallest ranges that contain the ranges of all `clusters`.
    fileprivate init(covering clusters: [StepDurations]) {
        let steps = Step.allCases.map { step -> ForecastRecord.Step in
            let entries = clusters.map { $0[step] }
            let (least, most) = (entries.map(\.atLeast).min() ?? .zero, entries.map(\.atMost).max() ?? .zero)
            var record = ForecastRecord.Step()
            record.step = step
            record.atLeastSeconds = Int(least.components.seconds)
            record.atMostSeconds = Int(most.components.seconds)
            record.observations = entries.reduce(0) { $0 + $1.observations }
            record.isBorrowed = entries.contains(where: \.isBorrowed)
            return record
        }
        self.init(json: .array(steps.map(\.json)))
    }
}

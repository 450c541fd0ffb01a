import CorbelAPI
import Revisions

/// The step durations with which the changes of many clusters are rehearsed.
///
/// No two clusters took the same time for their earlier updates, so each would need a rehearsal of its own. In a plan
/// for many clusters, those that took similar times therefore share their ranges, and with them a rehearsal.
enum FleetDurations {
    /// The number of clusters up to which each keeps its own durations, and of groups beyond that.
    static let limit = 24

    /// Returns the durations to rehearse with, in the same order.
    static func shared(_ own: [StepDurations]) -> [StepDurations] {
        guard own.count > limit else { return own }
        let size = (own.count + limit - 1) / limit
        var shared = own
        // A step that was never observed keeps its default, which says so.
        let byHistory = Dictionary(grouping: own.indices) { index in
            StepDurations.Step.allCases.filter { own[index][$0].observations > 0 }
        }
        for clusters in byHistory.values {
            let sorted = clusters.sorted { (own[$0].longest, $0) < (own[$1].longest, $1) }
            for start in stride(from: 0, to: sorted.count, by: size) {
                let group = sorted[start..<min(start + size, sorted.count)]
                let range = StepDurations(covering: group.map { own[$0] })
                for index in group { shared[index] = range }
            }
        }
        return shared
    }
}

extension StepDurations {
    /// The longest time that all steps take together.
    fileprivate var longest: Duration { Step.allCases.reduce(.zero) { $0 + self[$1].atMost } }

    /// Creates the ranges that contain those of several clusters.
    fileprivate init(covering clusters: [StepDurations]) {
        let steps = Step.allCases.map { step -> JSONValue in
            let entries = clusters.map { $0[step] }
            let (least, most) = (entries.map(\.atLeast).min() ?? .zero, entries.map(\.atMost).max() ?? .zero)
            let observations = entries.reduce(0) { $0 + $1.observations }
            return [
                "step": .string(step.rawValue), "atLeastSeconds": JSONValue(least.components.seconds),
                "atMostSeconds": JSONValue(most.components.seconds), "observations": JSONValue(observations),
            ]
        }
        self.init(json: .array(steps))
    }
}

import CorbelAPI
import Revisions
import Testing

@testable import Planning

@Suite("Durations in a plan for many clusters")
struct FleetDurationsTests {
    /// Returns the durations of a cluster whose downloads took that many seconds, and ten more.
    private func durations(download: Int) -> StepDurations {
        StepDurations(json: [
            [
                "step": "Download", "atLeastSeconds": JSONValue(download), "atMostSeconds": JSONValue(download + 10),
                "observations": 3,
            ]
        ])
    }

    @Test("Clusters that took similar times share their ranges, so that a fleet needs few rehearsals")
    func similarClustersShareRanges() {
        let own = (1...1000).map { durations(download: $0 * 7 % 1009) } + [StepDurations.defaults]
        let shared = FleetDurations.shared(own)
        #expect(shared.count == own.count)
        #expect(Set(shared).count <= FleetDurations.limit + 1)
        for (one, range) in zip(own, shared) {
            #expect(range[.download].atLeast <= one[.download].atLeast)
            #expect(range[.download].atMost >= one[.download].atMost)
            #expect(range[.download].atMost - range[.download].atLeast <= .seconds(60) || one == .defaults)
            #expect(range.source == one.source)
        }
        #expect(shared.last == .defaults, "a cluster without history keeps the defaults")
    }

    @Test("A few clusters keep their own durations")
    func smallFleetKeepsOwnDurations() {
        let own = (1...FleetDurations.limit).map { durations(download: $0) }
        #expect(FleetDurations.shared(own) == own)
    }
}

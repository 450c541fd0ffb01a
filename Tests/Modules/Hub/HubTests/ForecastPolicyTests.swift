import CorbelAPI
import Revisions
import Testing

@testable import Forecasts

@Suite("Forecast policy")
struct ForecastPolicyTests {
    private static let cases: [(String, Bool, @Sendable (inout ClusterUpdate) -> Void)] = [
        ("awaiting approval", true, { _ in }),
        ("with a forecast for another revision", true, { $0.json["spec", "forecast"] = ["toRevision": "old"] }),
        ("with a forecast", false, { $0.json["spec", "forecast"] = ForecastSample.forecast }),
        (
            "not possible to rehearse", false,
            {
                $0.json["spec", "forecast"] = [
                    "toRevision": .string($0.toRevision), "refused": ["reason": "Failed", "message": ""],
                ]
            }
        ),
        (
            "approved", false,
            { $0.json["spec", "approval"] = ["approved": true, "revision": .string($0.toRevision)] }
        ),
        ("aborted", false, { $0.json["spec", "aborted"] = true }),
        ("in progress", false, { $0.phase = .progressing }),
        ("superseded", false, { $0.phase = .superseded }),
        ("being deleted", false, { $0.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z" }),
    ]

    @Test("Updates awaiting approval need a forecast, unless they have one for their target", arguments: cases.indices)
    func needsForecast(index: Int) {
        let (description, isNeeded, change) = Self.cases[index]
        var update = ForecastSample.update()
        change(&update)
        #expect(update.needsForecast == isNeeded, "\(description)")
    }

    private func queue(_ counts: KeyValuePairs<String, Int>) -> ForecastQueue {
        var queue = ForecastQueue()
        for (title, count) in counts { add(count, titled: title, to: &queue) }
        return queue
    }

    private func add(_ count: Int, titled title: String, to queue: inout ForecastQueue) {
        for number in 0..<count {
            var update = ForecastSample.update("\(title)-\(number)")
            update.plan.title = title
            queue.observe(update, uptime: .zero)
        }
    }

    private func started(_ queue: inout ForecastQueue, at seconds: Int = 10) -> [ForecastQueue.Job] {
        var jobs: [ForecastQueue.Job] = []
        while let job = queue.start(uptime: .seconds(seconds)) { jobs.append(job) }
        return jobs
    }

    @Test("An urgent update starts at once, however many fleets wait")
    func startsUrgentUpdate() {
        var queue = queue(["a": 500, "b": 500, "c": 500, "d": 500, "e": 500])
        #expect(started(&queue, at: 1).count == 5, "each is still arriving")
        #expect(started(&queue).prefix(6).map(\.key.name) == ["a-1", "b-1", "c-1", "d-1", "e-1", "a-2"])
        add(1, titled: "urgent", to: &queue)
        #expect(started(&queue).map(\.key.name) == ["urgent-0"])
    }

    @Test("The updates that a user or a rollout's current wave waits for come before the rest of their change")
    func prefersAwaitedUpdates() {
        var queue = queue(["a": 500])
        _ = started(&queue)
        var opened = ForecastSample.update("a-300")
        opened.plan.title = "a"
        opened.annotations = ["corbel.dev/forecast-requested": "true"]
        queue.observe(opened, uptime: .zero)
        var rollout = FleetRollout(namespace: "default", name: "r")
        rollout.namedUpdates = ["a-499", "a-498", "a-497", "a-496"]
        rollout.waves = [["Pending": 1], ["Pending": 2], ["Pending": 1]]
        queue.observe(rollout)
        let first = started(&queue)
        #expect(
            first.map(\.key.name).sorted() == ["a-300", "a-499"] && first.map { queue.size(of: $0.lane) } == [1, 1])
        #expect(first.map { queue.size(of: $0.change) } == [500, 500])
        rollout.currentWave = 2
        queue.observe(rollout)
        #expect(started(&queue).map(\.key.name) == ["a-498", "a-497"])
    }

    @Test("Updates that arrive slowly count as one change, until none has arrived for a minute")
    func remembersChanges() {
        var queue = ForecastQueue()
        var sizes: [Int] = []
        for (number, seconds) in [0, 50, 100, 200].enumerated() {
            _ = started(&queue, at: seconds)
            queue.observe(ForecastSample.update("u\(number)"), uptime: .seconds(seconds))
            for job in started(&queue, at: seconds) {
                sizes.append(queue.size(of: job.change))
                queue.finish(job, .done)
            }
        }
        #expect(sizes == [1, 2, 3, 1])
    }

    @Test("Sites that do not respond keep no other update waiting")
    func parksSlowSites() {
        var queue = queue(["a": 1000])
        var jobs: [ForecastQueue.Job] = []
        while case let new = started(&queue), !new.isEmpty {
            for job in new { queue.park(job) }
            jobs += new
        }
        #expect(jobs.count == ForecastQueue.limits.parked + ForecastQueue.limits.lane)
        for job in jobs { queue.resume(job) }
        for job in jobs.suffix(100) { queue.finish(job, .done) }
        #expect(started(&queue).isEmpty, "the others wait for their rehearsals")
        for job in jobs { queue.finish(job, .done) }
        #expect(started(&queue).count == ForecastQueue.limits.lane)
    }

    @Test("An update has one job at a time, and another only if it was postponed or has asked again")
    func repeatsOnlyWhenNeeded() {
        var queue = queue(["a": 4])
        let jobs = started(&queue)
        add(2, titled: "a", to: &queue)
        #expect(jobs.count == 4 && started(&queue).isEmpty)
        for (job, ending) in zip(jobs, [ForecastQueue.Ending.rejected, .done, .done, .postponed]) {
            queue.finish(job, ending)
        }
        add(1, titled: "a", to: &queue)
        #expect(started(&queue).map(\.key.name) == ["a-1", "a-3"])
    }

    private func proposal(
        _ update: ClusterUpdate, _ cluster: EdgeCluster?, _ revisions: [ClusterRevision]
    ) -> Result<ProposedChange, ForecastFailure> {
        ForecastPolicy.change(
            of: update, cluster: cluster, revisions: revisions, history: [])
    }

    @Test("An update that lacks other objects, or that is too large, is not rehearsed")
    func rejectsIncompleteOrLargeUpdates() throws {
        let revisions = [ForecastSample.revision(1), ForecastSample.revision(2)]
        func reason(_ update: ClusterUpdate, _ cluster: EdgeCluster?, _ revisions: [ClusterRevision]) -> String {
            switch proposal(update, cluster, revisions) {
            case .success(let change): change.from.name + " " + change.to.name
            case .failure(let failure): failure.reason.rawValue
            }
        }
        let update = ForecastSample.update()
        #expect(reason(update, nil, revisions) == "ClusterMissing")
        #expect(reason(update, ForecastSample.cluster, [revisions[0]]) == "RevisionMissing")
        #expect(reason(ForecastSample.update(hosts: 65), ForecastSample.cluster, revisions) == "TooManyHosts")
        #expect(reason(update, ForecastSample.cluster, revisions) == "\(revisions[0].name) \(revisions[1].name)")
        var moved = ForecastSample.cluster
        moved.currentRevision = revisions[1].name
        #expect(
            reason(update, moved, revisions) == "\(revisions[1].name) \(revisions[1].name)",
            "the revision that runs counts")
        let change = try proposal(update, ForecastSample.cluster, revisions).get()
        #expect(try ProposedChange(json: change.json) == change, "a rehearsal in another process gets the whole change")
    }
}

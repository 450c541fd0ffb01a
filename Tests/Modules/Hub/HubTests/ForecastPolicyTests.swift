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

    @Test("The update that has waited longest comes first, and excluded ones are skipped")
    func queuesOldestFirst() {
        let updates = (0..<3).map { number -> ClusterUpdate in
            var update = ForecastSample.update("u\(number)")
            update.json["metadata", "uid"] = .string("uid\(number)")
            update.json["metadata", "creationTimestamp"] = .string("2026-01-01T00:00:0\(9 - number)Z")
            return update
        }
        #expect(ForecastPolicy.queue(of: updates, except: []).map(\.key.name) == ["u2", "u1", "u0"])
        let remaining = ForecastPolicy.queue(of: updates, except: ["uid2"])
        #expect(remaining.map(\.key.name) == ["u1", "u0"])
        #expect(remaining[0].history == ["u0", "u1", "u2"])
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

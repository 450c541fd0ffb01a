import ControlLoop
import CorbelAPI
import FleetRollouts
import Reports
import Testing

@Suite("Rollouts to a fleet, in waves")
struct FleetRolloutTests {
    static let unreachable =
        #"{"level": "Unknown", "reasons": [{"reason": "SiteUnreachable"}], "reported": {"level": "Green"}}"#
    static let degraded = #"{"level": "Yellow", "reasons": [{"reason": "NodeNotReady"}]}"#

    @Test("A wave starts after the soak time of the previous one, and its approvals name the user")
    func approvesInWaves() {
        var fleet = TestFleet()
        var steps = [fleet.run()]
        fleet.complete("a")
        steps += [fleet.run(), fleet.run(after: 1799), fleet.run(after: 1)]
        #expect(steps == ["a UpdateInProgress", "a Soaking", "a Soaking", "abc UpdateInProgress"])
        #expect(fleet.rollout.pictures.map { $0.text } == ["1 updated", "2 updating", "1 pending"])
        #expect(fleet[update: "b"].approval.approver == "ada (FleetRollout spring)")
        fleet.complete("b", "c")
        steps = [fleet.run(), fleet.run(after: 1800)]
        fleet.complete("d")
        steps.append(fleet.run())
        #expect(steps == ["abc Soaking", "abcd UpdateInProgress", "abcd Completed"])
    }

    @Test(
        "The health of an updated cluster gates the next wave, and an unreachable one is replaced after a day",
        arguments: [
            (#"{"level": "Red"}"#, 0, "a Halted"), (degraded, 90_000, "a ClustersUnhealthy"),
            (#"{"level": "Red", "reported": {"level": "Green"}}"#, 0, "a Halted"),
            (unreachable, 86_399, "a ClustersUnhealthy"), (unreachable, 86_400, "ab UpdateInProgress"),
        ])
    func gatesOnHealth(health: String, seconds: Int, expected: String) throws {
        var fleet = TestFleet(spec: ["soak": "0s"])
        fleet.run()
        fleet.complete("a")
        fleet[cluster: "a"].status["health"] = try JSONValue(parsing: health)
        let step = fleet.run(after: seconds)
        #expect(step == expected)
    }

    @Test(
        "A cluster counts as updated only after its last step, and the failure of a later step halts the rollout",
        arguments: [(ClusterUpdate.Phase.completed, "aabc UpdateInProgress"), (.halted, "aa Halted")])
    func followsSteps(phase: ClusterUpdate.Phase, expected: String) {
        var fleet = TestFleet(spec: ["soak": "0s"])
        let steps = ["1.34", "1.35"].map { PlanRecord.Step(json: ["title": .string($0)]) }
        fleet[update: "a"].plan.steps = steps
        fleet[update: "a"].labels = [WellKnown.clusterName: "a"]
        fleet.run()
        fleet.complete("a")
        #expect(fleet.run(after: 60) == "a UpdateInProgress")
        var next = fleet[update: "a"]
        next.name = "a-1-3-c"
        next.toRevision = next.name
        next.approval.revision = next.name
        next.plan.steps = [steps[1]]
        next.phase = phase
        fleet.snapshot.insert(Unstructured(next))
        if phase == .completed { fleet[cluster: "a"].currentRevision = next.name }
        #expect(fleet.run(after: 60) == expected)
    }

    @Test("A problem restarts the soak time")
    func restartsSoak() throws {
        var fleet = TestFleet()
        fleet.run()
        fleet.complete("a")
        fleet.run()
        fleet[cluster: "a"].status["health"] = try JSONValue(parsing: Self.degraded)
        fleet.run(after: 1000)
        fleet[cluster: "a"].status["health"] = ["level": "Green"]
        let step = fleet.run(after: 1000)
        #expect(step == "a Soaking")
    }

    @Test("A failure halts the rollout, also once another change supersedes it, until a user accepts it")
    func haltsOnFailure() throws {
        var fleet = TestFleet(spec: ["soak": "0s"])
        fleet.run()
        fleet[update: "a"].status = ["phase": "Halted", "startedAt": "1970-01-01T00:00:00Z"]
        var steps = [fleet.run()]
        fleet[update: "a"].phase = .superseded
        steps.append(fleet.run())
        let patch = FleetRollout(json: try FleetAction.resume.patch(fleet.rollout))
        fleet.rollout.maxFailures = patch.maxFailures
        steps.append(fleet.run())
        #expect(steps == ["a Halted", "a Halted", "ab UpdateInProgress"])
    }

    @Test("A halt or a pause holds the updates that have not started", arguments: [true, false])
    func holdsApprovedUpdates(isHalt: Bool) {
        var fleet = TestFleet(["a", "b", "c", "d", "e"], spec: ["waves": "100%"])
        func paused() -> String {
            fleet.run()
            return fleet.snapshot.list(ClusterUpdate.self).filter { $0.isPaused }.map { $0.clusterName }.joined()
        }
        #expect(paused() == "")
        fleet[update: "a"].status = ["phase": isHalt ? "Halted" : "Progressing", "startedAt": "1970-01-01T00:00:00Z"]
        fleet[update: "b"].isPaused = true
        fleet[cluster: "e"].status["health"] = try? JSONValue(parsing: Self.unreachable)
        fleet.rollout.isPaused = !isHalt
        #expect(paused() == "bcde")
        fleet[update: "c"].isPaused = false
        #expect(paused() == "bde")
        // The site has started before it has heard of the pause.
        fleet[update: "e"].startedAt = fleet.now
        #expect(paused() == "bd")
        let takeover = RolloutAction.pause.patch(fleet[update: "d"])
        #expect(takeover?["metadata", "annotations"] == [RolloutAction.holdAnnotation: .null])
        fleet.rollout.isPaused = false
        fleet.rollout.maxFailures = 1
        #expect(paused() == "b")
    }

    @Test("An update stays paused until both its rollout and a quarantine let it go", arguments: [true, false])
    func sharesPauseWithQuarantine(resumesFirst: Bool) {
        var fleet = TestFleet()
        fleet.run()
        var quarantine = ImageQuarantine(namespace: "shops", name: "bad")
        quarantine.image = TestFleet.image
        let steps = [(true, true), (!resumesFirst, resumesFirst), (false, false)].map { isPaused, isQuarantined in
            fleet.rollout.isPaused = isPaused
            quarantine.isReleased = !isQuarantined
            fleet.snapshot.insert(Unstructured(quarantine))
            fleet.run()
            return fleet[update: "a"].isPaused
        }
        #expect(steps == [true, true, false])
    }

    @Test(
        "The spec holds a wave",
        arguments: [
            (#"{"paused": true}"#, " Paused"), (#"{"approvedWaves": 0}"#, " PendingApproval"),
            (#"{"windows": [{"start": "02:00", "duration": "1h"}]}"#, " OutsideWindow"),
            (#"{"windows": [{"start": "13:00", "duration": "1h"}]}"#, "a UpdateInProgress"),
            (#"{"waves": "100%", "maxConcurrent": 2}"#, "ab UpdateInProgress"),
            (#"{"haltOn": {}}"#, " QueryUnavailable"),
        ])
    func holdsWave(spec: String, expected: String) throws {
        var fleet = TestFleet(spec: try JSONValue(parsing: spec))
        let step = fleet.run()
        #expect(step == expected)
    }

    @Test(
        "Another cluster replaces a blocked one, but not one that only lacks its forecast",
        arguments: [
            (["plan", "downtime"], "one host", "b UpdateInProgress"),
            (["forecast", "ending"], "Waits", "b UpdateInProgress"),
            (["forecast", "toRevision"], "other", " ApprovalBlocked"),
        ])
    func skipsBlocked(path: [String], value: String, expected: String) {
        var fleet = TestFleet()
        fleet[update: "a"].spec[path: path] = .string(value)
        let step = fleet.run()
        #expect(step == expected)
    }

    @Test("Approved downtime covers the dangers of a single control-plane host", arguments: [true, false])
    func approvesDowntime(isAnnounced: Bool) {
        var fleet = TestFleet(spec: ["downtime": true])
        if isAnnounced { fleet[update: "a"].spec["plan", "downtime"] = "one host" }
        fleet[update: "a"].spec["forecast", "faultScenarios"] = [
            ["scenario": "HostStaysDown", "ending": "Waits", "apiAvailable": false, "text": "a does not come back"]
        ]
        let step = fleet.run()
        #expect(step == (isAnnounced ? "a UpdateInProgress" : "b UpdateInProgress"))
    }

    @Test(
        "Only a recent, empty vector lets the rollout continue",
        arguments: [
            ("vector", "[]", 0, "a UpdateInProgress"), ("vector", "[]", 121, " QueryUnavailable"),
            ("vector", "[{}]", 0, " Halted"), ("scalar", "[]", 0, " QueryUnavailable"),
        ])
    func followsQuery(type: String, series: String, age: Int, expected: String) {
        var fleet = TestFleet(spec: ["haltOn": [:]])
        let body = #"{"status": "success", "data": {"resultType": "\#(type)", "result": \#(series)}}"#
        var result = HaltQuery.Evaluation()
        result.verdict = HaltQuery.verdict(on: Array(body.utf8)).verdict
        result.time = fleet.now
        fleet.rollout.queryResult = result
        let step = fleet.run(after: age)
        #expect(step == expected)
    }

    @Test("A selector is evaluated once")
    func selectsOnce() {
        var fleet = TestFleet(spec: ["clusterSelector": "shop!=b", "waves": "100%"])
        var steps = [fleet.run(), fleet.run(after: 60)]
        fleet.add("e")
        fleet[cluster: "b"].labels = [:]
        steps.append(fleet.run(after: 600))
        #expect(steps == [" Resolving", "acd UpdateInProgress", "acd UpdateInProgress"])
    }

    @Test("A mistyped selector does not count as success")
    func reportsEmptySelection() {
        var fleet = TestFleet(spec: ["clusterSelector": "shop=nort"])
        let result = fleet.run(after: 120)
        #expect(result == " InvalidSpec")
    }

    @Test("With 5,000 clusters, the status stays small and approvals come in batches")
    func staysBounded() {
        var fleet = TestFleet((1000..<6000).map { "shop\($0)" }, spec: ["waves": "100%", "maxConcurrent": 5000])
        fleet.run()
        let (size, updating) = (fleet.rollout.status.encoded.count, fleet.rollout.count(.updating))
        #expect(size < 5000)
        #expect(updating == 200)
    }

    @Test(
        "An invalid spec names its field",
        arguments: [("waves", "1,10"), ("waves", "5,2,100%"), ("soak", "721h"), ("clusterSelector", "a=b")])
    func validates(field: String, value: String) {
        var rollout = TestFleet().rollout
        rollout.spec[field] = .string(value)
        #expect(rollout.validationErrors.map { $0.field } == ["spec.\(field)"])
    }

    @Test("A selector with matchLabels is not reported as missing")
    func rejectsStructuredSelector() throws {
        let json = try JSONValue(parsing: #"{"spec": {"clusterSelector": {"matchLabels": {"region": "north"}}}}"#)
        let fields = FleetRollout(json: json).validationErrors.map { $0.field }
        #expect(fields == ["spec.clusterSelector"])
    }

    @Test("A cluster that follows a profile gets the highest version that is no pre-release")
    func followsLatest() {
        let profiles = ["1.9.0", "1.10.0", "2.0.0-rc.1"].map { (version: String) in
            ClusterProfile(json: ["spec": ["profileName": "base", "version": .string(version)]])
        }
        let reference = ProfileReference(json: ["name": "base", "version": "latest"])
        #expect(reference.profile(among: profiles)?.version == "1.10.0")
    }

    @Test("Tolerated failures do not start the second wave before a cluster has succeeded")
    func needsOneSuccess() {
        var fleet = TestFleet(spec: ["waves": "1,100%", "soak": "0s", "maxFailures": 2])
        fleet.run()
        fleet[update: "a"].phase = .halted
        var steps = [fleet.run()]
        fleet.complete("b")
        steps.append(fleet.run())
        #expect(steps == ["ab UpdateInProgress", "abcd UpdateInProgress"])
    }

    @Test("Reverting a cluster that has turned Red does not continue the rollout")
    func remembersFailure() {
        var fleet = TestFleet()
        fleet.run()
        fleet.complete("a")
        fleet[cluster: "a"].status["health"] = ["level": "Red"]
        fleet.run()
        fleet[cluster: "a"].status = ["health": ["level": "Green"], "currentRevision": "a-1-3-c"]
        let step = fleet.run()
        #expect(step == "a Halted")
        #expect(fleet.events == ["Halted"])
    }

    @Test("The soak time does not end while the hub is down")
    func soaksAfterRestart() {
        var fleet = TestFleet()
        fleet.run()
        fleet.complete("a")
        fleet.run()
        fleet.snapshot.watchedSince = fleet.now + .seconds(3600)
        let steps = [fleet.run(after: 3600), fleet.run(after: 300)]
        #expect(steps == ["a Soaking", "abc UpdateInProgress"])
    }

    @Test("A rollout of updates that do not exist does not complete")
    func reportsMissingUpdates() {
        var fleet = TestFleet()
        fleet.rollout.namedUpdates = ["a", "b"]
        let step = fleet.run()
        #expect(step == " InvalidSpec")
    }
}

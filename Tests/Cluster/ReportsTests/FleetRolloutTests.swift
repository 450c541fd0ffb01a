import CorbelAPI
import Reports
import Testing

@Suite("Rollouts to a fleet, in waves")
struct FleetRolloutTests {
    /// When the updates were created. The first wave was approved a minute later.
    static let created = Timestamp(seconds: 1_000_000)
    static let approved = created + .seconds(60)
    /// Within the soak time of updates that were complete an hour after their approval.
    static let completed = approved + .seconds(3600)
    static let soak = Duration.seconds(1800)

    /// Returns a healthy cluster whose update awaits approval.
    private func member(_ name: String, sequence: Int = 2, created: Timestamp = created) -> FleetMember {
        var cluster = Samples.cluster()
        cluster.name = name
        var update = Samples.update()
        update.name = "\(name)-1-\(sequence)-0123456789"
        (update.clusterName, update.toRevision) = (name, update.name)
        cluster.latestRevision = update.name
        update.json["metadata", "creationTimestamp"] = .string(created.rfc3339)
        update.json["spec", "forecast"] = [
            "toRevision": .string(update.toRevision), "safe": true, "ending": "Completes",
        ]
        return FleetMember(cluster: cluster, update: update)
    }

    private func member(
        _ name: String, sequence: Int = 2, created: Timestamp = created, approved: Timestamp, _ status: JSONValue,
        health: JSONValue = ["level": "Green"]
    ) -> FleetMember {
        var member = member(name, sequence: sequence, created: created)
        if status["phase"] == "Completed" { member.cluster.currentRevision = member.update.toRevision }
        member.update.json["spec", "approval"] = [
            "approved": true, "revision": .string(member.update.toRevision), "time": .string(approved.rfc3339),
        ]
        member.update.json["status"] = status
        member.cluster.json["status", "health"] = health
        return member
    }

    private static let done: JSONValue = ["phase": "Completed", "completedAt": .string(completed.rfc3339)]
    private static let unreachableHealth: JSONValue = [
        "level": "Unknown", "reasons": [["level": "Unknown", "reason": "SiteUnreachable", "message": "unreachable"]],
        "reported": ["level": "Green"],
    ]

    /// Returns the member with a site that has been unreachable since a time.
    private func disconnected(
        _ member: FleetMember, since time: Timestamp, heartbeatTimeout: Duration = Defaults.heartbeatTimeout
    ) -> FleetMember {
        var disconnected = member
        disconnected.cluster.json["status", "owner"] = "Site"
        disconnected.cluster.json["status", "health"] = Self.unreachableHealth
        disconnected.cluster.lastHeartbeatTime = time - heartbeatTimeout
        disconnected.cluster.set(Condition(.ready, .unknown, reason: "HealthUnknown"), now: time)
        return disconnected
    }

    private func rollout(
        _ members: [FleetMember], _ waves: String = "1,3,100%", after previous: FleetRollout? = nil, at now: Timestamp
    ) throws -> FleetRollout {
        let waves = try #require(RolloutWaves(waves))
        return FleetRollout(of: members, in: waves, soak: Self.soak, after: previous, now: now)
    }

    /// Returns the step in one line, such as `approve 2: b, c`.
    private func step(_ rollout: FleetRollout) -> String {
        switch rollout.step {
        case .approve(let wave): "approve \(wave.number): \(wave.members.map(\.cluster.name).joined(separator: ", "))"
        case .wait: "wait"
        case .stop: "stop"
        case .finished: "finished"
        }
    }

    @Test(
        "Waves are increasing numbers and percentages",
        arguments: [
            ("1,10,100%", true), ("1", true), ("10%,50%", true), ("5,10%,20", true), ("10,1", false), ("5,5", false),
            ("50%,10%", false), ("0", false), ("101%", false), ("", false), ("1,", false), ("+1", false),
            ("1.5", false), ("all", false), ("99999999999999999999", false),
        ])
    func parsesWaves(text: String, isValid: Bool) { #expect((RolloutWaves(text) != nil) == isValid) }

    @Test(
        "Each wave ends with the number of clusters that it names",
        arguments: [
            ("1,3,100%", [["a"], ["b", "c"], ["d", "e"]]), ("2", [["a", "b"]]), ("100%", [["a", "b", "c", "d", "e"]]),
            ("10%,50%", [["a"], ["b", "c"]]), ("10,100%", [["a", "b", "c", "d", "e"]]),
        ])
    func fillsWavesInOrder(text: String, waves: [[String]]) throws {
        let rollout = try rollout(["a", "b", "c", "d", "e"].map { member($0) }, text, at: Self.approved)
        #expect(rollout.waves.map { $0.members.map(\.cluster.name) } == waves)
        #expect(rollout.reserve.count == 5 - waves.joined().count)
        #expect(step(rollout) == "approve 1: \(waves[0].joined(separator: ", "))")
    }

    @Test(
        "The next wave starts once every cluster is updated and has been healthy for the soak time",
        arguments: [
            (["phase": "PendingApproval"], ["level": "Green"], 7200, "Updating", "wait"),
            (["phase": "Progressing"], ["level": "Red"], 7200, "Updating", "wait"),
            (["phase": "Paused"], ["level": "Green"], 7200, "Updating", "wait"),
            (done, ["level": "Green"], 3600 + 1799, "Soaking", "wait"),
            (done, ["level": "Green"], 3600 + 1800, "Updated", "approve 2: b, c"),
            (done, ["level": "Yellow", "reasons": [["reason": "NodeNotReady"]]], 7200, "Unhealthy", "wait"),
            (
                done, ["level": "Yellow", "reasons": [["reason": "ResourceThreshold"]]], 7200, "Updated",
                "approve 2: b, c"
            ),
            (done, [:], 7200, "Unhealthy", "wait"),
            (done, ["level": "Red", "reasons": [["reason": "ResourceThreshold"]]], 7200, "Failed", "stop"),
            (["phase": "Halted"], ["level": "Yellow"], 7200, "Failed", "stop"),
            (["phase": "Aborted"], ["level": "Green"], 7200, "Failed", "stop"),
        ] as [(JSONValue, JSONValue, Int, String, String)])
    func gatesNextWave(status: JSONValue, health: JSONValue, seconds: Int, expected: String, next: String) throws {
        let first = member("a", approved: Self.approved, status, health: health)
        let rollout = try rollout(
            [first, member("b"), member("c"), member("d")], at: Self.approved + .seconds(seconds))
        #expect(rollout.entries.first?.status.name == expected)
        #expect(step(rollout) == next)
    }

    @Test("A cluster that had a problem has to be healthy for the whole soak time again")
    func restartsSoakAfterProblem() throws {
        let others = [member("b"), member("c")]
        let crashing: JSONValue = ["level": "Yellow", "reasons": [["reason": "CrashLoopBackOff"]]]
        let problem = Self.completed + .seconds(1700)
        let before = try rollout(
            [member("a", approved: Self.approved, Self.done, health: crashing)] + others, at: problem)
        let recovered = [member("a", approved: Self.approved, Self.done)] + others
        #expect(step(try rollout(recovered, after: before, at: problem + Self.soak - .seconds(1))) == "wait")
        #expect(step(try rollout(recovered, after: before, at: problem + Self.soak)) == "approve 2: b, c")
    }

    @Test("An update that is being aborted stops the rollout, unless nobody had approved it")
    func stopsOnAbort() throws {
        var (first, second) = (member("a"), member("a", approved: Self.approved, ["phase": "Progressing"]))
        first.update.json["spec", "aborted"] = true
        second.update.json["spec", "aborted"] = true
        #expect(step(try rollout([first, member("b")], at: Self.approved)) == "approve 1: b")
        #expect(step(try rollout([second, member("b")], at: Self.approved)) == "stop")
    }

    @Test("What was approved before the last update was created proves nothing about it, but a halt always counts")
    func ignoresEarlierApprovals() throws {
        let early = Self.created - .seconds(60)
        let now = Self.completed + Self.soak
        let others = [member("b"), member("c")]
        for (status, next) in [
            (Self.done, "approve 1: b"), (["phase": "Aborted"], "approve 1: b"), (["phase": "Halted"], "stop"),
        ] as [(JSONValue, String)] {
            #expect(step(try rollout([member("a", approved: early, status)] + others, at: now)) == next)
        }
        #expect(step(try rollout([member("a", approved: early, Self.done)], at: now)) == "finished")
    }

    @Test(
        "A problem of an updated cluster counts while an update from before its approval is still pending",
        arguments: [
            (["level": "Green"], "approve 1: b"),
            (["level": "Yellow", "reasons": [["reason": "NodeNotReady"]]], "wait"), (["level": "Red"], "stop"),
        ] as [(JSONValue, String)])
    func countsProblemsOfUpdatedClusters(health: JSONValue, next: String) throws {
        let first = member("a", approved: Self.approved, Self.done, health: health)
        let changedSince = member("c", created: Self.completed)
        #expect(step(try rollout([first, member("b"), changedSince], at: Self.completed + Self.soak)) == next)
    }

    @Test(
        "A cluster that has been reverted proves nothing about the change",
        arguments: [done, ["phase": "Superseded"], ["phase": "Aborted"]] as [JSONValue])
    func ignoresRevertedCluster(status: JSONValue) throws {
        var first = member("a", approved: Self.approved, status)
        let back = member("a", sequence: 3, created: Self.completed, approved: Self.completed, Self.done)
        first.cluster = back.cluster
        let rollout = try rollout([first, back, member("b"), member("c")], at: Self.completed + Self.soak)
        #expect(rollout.entries.map(\.status) == [.updated, .pending, .pending])
        #expect(step(rollout) == "approve 1: b")
    }

    @Test("A last wave that was interrupted is followed to its end")
    func resumesLastWave() throws {
        let progressing: JSONValue = ["phase": "Progressing"]
        let first = try rollout(["a", "b"].map { member($0, approved: Self.approved, progressing) }, at: Self.approved)
        #expect(step(first) == "wait")
        let ended = [
            member("a", approved: Self.approved, Self.done), member("b", approved: Self.approved, ["phase": "Aborted"]),
        ]
        #expect(step(try rollout(ended, after: first, at: Self.completed)) == "stop")
    }

    @Test("Of ten clusters, one becomes unreachable, one gets another change, and one halts")
    func rollsOutToTenClusters() throws {
        var fleet = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"].map { member($0) }
        var last: FleetRollout?
        func next(at now: Timestamp) throws -> String {
            let rollout = try rollout(fleet, "1,4,100%", after: last, at: now)
            last = rollout
            return step(rollout)
        }
        #expect(try next(at: Self.approved) == "approve 1: a")
        fleet[0] = member("a", approved: Self.approved, Self.done)
        let second = Self.completed + Self.soak
        #expect(try next(at: second) == "approve 2: b, c, d")
        fleet[1] = member("b", approved: second, Self.done)
        fleet[2] = disconnected(member("c", approved: second, ["phase": "Progressing"]), since: second + .seconds(600))
        fleet[3] = member("d", approved: second, Self.done)
        var newer = member("d", sequence: 3, created: second + .seconds(600))
        newer.blocker = "newer"
        fleet.append(newer)
        #expect(try next(at: second + Self.soak) == "wait")
        let third = second + .seconds(86_400)
        #expect(try next(at: third) == "approve 2: e")
        fleet[4] = member("e", approved: third, ["phase": "Halted"])
        #expect(try next(at: third + .seconds(60)) == "stop")
        fleet[4] = member("e", approved: third, Self.done)
        #expect(try next(at: third + Self.soak) == "approve 3: f, g, h, i, j")
        #expect(last?.missed.map(\.member.update.name) == ["c-1-2-0123456789", "d-1-3-0123456789"])
    }

    @Test("The last wave ends without a soak time, and its clusters stay part of the rollout")
    func skipsSoakOfLastWave() throws {
        let first = try rollout([member("a")], "100%", at: Self.approved)
        #expect(step(first) == "approve 1: a")
        let updating = [member("a", approved: Self.approved, ["phase": "Progressing"])]
        let second = try rollout(updating, "100%", after: first, at: Self.approved)
        #expect(step(second) == "wait")
        let last = try rollout(
            [member("a", approved: Self.approved, Self.done)], "100%", after: second, at: Self.completed)
        #expect(step(last) == "finished" && last.entries.map(\.status) == [.soaking] && last.missed.isEmpty)
    }

    // MARK: Unreachable sites

    @Test("An unreachable site is left out")
    func leavesOutUnreachableSite() throws {
        let rollout = try rollout([disconnected(member("a"), since: Self.created), member("b")], at: Self.approved)
        #expect(step(rollout) == "approve 1: b")
        #expect(rollout.missed.map(\.member.cluster.name) == ["a"])
    }

    @Test(
        "A site that becomes unreachable blocks the next wave for a day, and then another one takes its place",
        arguments: [
            (["phase": "Progressing"], 60, 86_399, "wait"),
            (["phase": "Progressing"], 60, 86_400, "approve 1: b"),
            (done, 3600 + 1800, 86_399, "wait"),
            // It was already unreachable when a user approved its update.
            (["phase": "PendingApproval"], -60, 3600, "approve 1: b"),
            // It sent heartbeats until the end of its soak time; 300 seconds is the heartbeat timeout.
            (done, 3600 + 1800 + 300, 7200, "approve 2: b, c"),
            (done, 3600 + 1800 + 300, 1_000_000, "approve 2: b, c"),
        ] as [(JSONValue, Int, Int, String)])
    func waitsOneDayForUnreachableSite(status: JSONValue, outageStart: Int, seconds: Int, next: String) throws {
        let first = disconnected(
            member("a", approved: Self.approved, status), since: Self.approved + .seconds(outageStart))
        let rollout = try rollout(
            [first, member("b"), member("c"), member("d")], at: Self.approved + .seconds(seconds))
        #expect(step(rollout) == next)
    }

    @Test(
        "The soak time of an unreachable site ends with its last heartbeat, whatever the heartbeat timeout",
        arguments: [10, 360, 3600], [(-1, "wait"), (0, "approve 2: b, c")])
    func soakEndsWithLastHeartbeat(timeout: Int, example: (offset: Int, next: String)) throws {
        let noticed = Self.completed + Self.soak + .seconds(example.offset + timeout)
        let first = disconnected(
            member("a", approved: Self.approved, Self.done), since: noticed, heartbeatTimeout: .seconds(timeout))
        let rollout = try rollout([first, member("b"), member("c"), member("d")], at: noticed)
        #expect(step(rollout) == example.next)
    }

    // MARK: Reviews

    @Test("A cluster that is unreachable or reports a problem is not updated in a wave")
    func blocksUnhealthyCluster() {
        var (unreachable, unhealthy) = (disconnected(member("a"), since: Self.created), member("b"))
        unhealthy.cluster.json["status", "health"] = [
            "level": "Yellow", "reasons": [["reason": "NodeNotReady", "message": "host-1 is not ready"]],
        ]
        let approval = Approval(by: "ada", time: Self.approved, allowsDowntime: false)
        unreachable.review(for: approval, after: nil)
        unhealthy.review(for: approval, after: nil)
        #expect(unreachable.blocker == "its site is unreachable" && unhealthy.blocker == "host-1 is not ready")
    }

    @Test("Updates are approved in waves if their forecast is not unsafe and the approval covers their downtime")
    func blocksUnsafeUpdate() {
        func blocker(allowsDowntime: Bool = false, _ change: (inout ClusterUpdate) -> Void) -> String? {
            var member = member("a")
            change(&member.update)
            member.review(
                for: Approval(by: "ada", time: Self.approved, allowsDowntime: allowsDowntime), after: nil)
            return member.blocker
        }
        #expect(blocker { _ in } == nil)
        #expect(blocker { $0.forecast = nil } == "not rehearsed yet")
        #expect(blocker { $0.forecast?.json["notRehearsed"] = ["how a DaemonSet rolls out"] } == nil)
        #expect(blocker { $0.forecast?.json["ending"] = "Waits" }?.hasPrefix("not safe") == true)
        let finding: JSONValue = ["severity": "Risks", "reason": "DiskFull", "message": "the disk is full"]
        #expect(blocker { $0.forecast?.json["findings"] = [finding] }?.hasSuffix(": the disk is full") == true)
        let downtime: JSONValue = ["downtime": "the API server is down"]
        #expect(blocker { $0.plan.json = downtime }?.contains("the API server is down") == true)
        #expect(blocker(allowsDowntime: true) { $0.plan.json = downtime } == nil)
    }
}

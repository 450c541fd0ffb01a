import CorbelAPI
import Reports
import Testing

@Suite("Outcomes of clusters and updates")
struct SummaryTests {
    static let unresolved: JSONValue = [
        ["type": "ProfilesResolved", "status": "False", "reason": "UnknownMacro", "message": "no such macro"]
    ]
    static let otherHost: JSONValue = [
        ["type": "HostsClaimed", "status": "False", "reason": "HostUnavailable", "message": "taken"]
    ]
    static let missingHost: JSONValue = [
        ["type": "HostsClaimed", "status": "False", "reason": "HostNotRegistered", "message": "not yet"]
    ]

    static let aborted: JSONValue = [["type": "UpToDate", "status": "False", "reason": "Aborted"]]
    static let outside: JSONValue = [["type": "UpToDate", "status": "False", "reason": "OutsideWindow"]]
    static let reconciling: JSONValue = [["type": "Reconciling", "status": "True", "reason": "Updating"]]

    static func yellow(_ reasons: String...) -> JSONValue {
        ["level": "Yellow", "reasons": .array(reasons.map { ["reason": .string($0)] })]
    }

    @Test(
        "A cluster is healthy, has failed, waits for a user, or is in progress",
        arguments: [
            (Samples.cluster(), ClusterOutcome.healthy),
            (Samples.cluster(generation: 3), nil),
            (Samples.cluster(["phase": "Provisioning"]), nil),
            (Samples.cluster(["readyHosts": 0]), nil),
            (Samples.cluster(["hosts": 2]), nil),
            // The site has not received the spec that names another host.
            (Samples.cluster(["owner": "Site", "membersGeneration": 1]), nil),
            (Samples.cluster(["owner": "Site", "membersGeneration": 2]), .healthy),
            (Samples.cluster(["health": ["level": "Yellow"]]), nil),
            (Samples.cluster(["health": yellow("ResourceThreshold")]), .healthy),
            (Samples.cluster(["health": yellow("NodeNotReady", "ResourceThreshold")]), nil),
            (Samples.cluster(["health": [:]]), nil),
            (Samples.cluster(["conditions": unresolved]), .failed("no such macro")),
            (Samples.cluster(["conditions": otherHost]), .failed("taken")),
            (Samples.cluster(["conditions": missingHost, "phase": "Pending"]), nil),
            (Samples.cluster(["latestRevision": "r2"]), .pendingApproval(update: "r2")),
            (Samples.cluster(["latestRevision": "r2", "conditions": aborted]), .aborted(update: "r2")),
            (Samples.cluster(["conditions": aborted]), .healthy),
            (Samples.cluster(["latestRevision": "r2", "conditions": outside]), .outsideWindow(update: "r2")),
            // A later change follows the update that waits.
            (
                Samples.cluster(["latestRevision": "r3", "openUpdates": ["r2"], "conditions": outside]),
                .outsideWindow(update: "r2")
            ),
            // Between two windows.
            (
                Samples.cluster(["latestRevision": "r2", "phase": "Updating", "conditions": outside]),
                .outsideWindow(update: "r2")
            ),
            (Samples.cluster(["latestRevision": "r2", "phase": "Updating"]), nil),
            (Samples.cluster(["latestRevision": "r2", "conditions": reconciling]), nil),
            (Samples.cluster(["conditions": reconciling]), nil),
            (
                Samples.cluster(["waits": [["reason": "Halted", "message": "host-2 rolled back"]]]),
                .failed("host-2 rolled back")
            ),
        ])
    func derivesClusterOutcome(cluster: EdgeCluster, outcome: ClusterOutcome?) {
        #expect(EdgeClusterSummary(cluster).outcome == outcome)
    }

    @Test(
        "A halted update counts until the change that follows it is being resolved, awaits approval or is approved",
        arguments: [
            ("Halted", "site-1-2-b", ClusterOutcome.failed("host-2 rolled back")), ("Resolving", "site-1-2-b", nil),
            ("PendingApproval", "site-1-3-c", .pendingApproval(update: "site-1-3-c")),
            // The change leads back to the content of the current revision, which some hosts no longer run.
            ("PendingApproval", "site-1-3-a", .pendingApproval(update: "site-1-3-a")),
            ("Approved", "site-1-3-c", nil), ("OutsideWindow", "site-1-3-c", .outsideWindow(update: "site-1-3-c")),
            ("Aborted", "site-1-3-c", .failed("host-2 rolled back")),
        ])
    func reportsHaltUntilNextChange(reason: String, latest: String, outcome: ClusterOutcome?) {
        var cluster = Samples.cluster([
            "phase": "Updating", "currentRevision": "site-1-1-a", "latestRevision": .string(latest),
            "waits": [["reason": "Halted", "message": "host-2 rolled back"]],
        ])
        let now = Timestamp(seconds: 0)
        cluster.set(Condition(.upToDate, .isFalse, reason: ConditionReason(reason)), now: now)
        if reason == "Approved" {
            cluster.set(Condition(.reconciling, .isTrue, reason: ConditionReason(reason)), now: now)
        }
        #expect(EdgeClusterSummary(cluster).outcome == outcome)
    }

    static let closed: JSONValue = [["type": "Approved", "status": "True", "reason": "OutsideWindow"]]
    static let paused: JSONValue = [
        "approval": ["approved": true, "revision": "site-1-2-0123456789"], "paused": true,
    ]
    static let urgent: JSONValue = [
        "approval": ["approved": true, "revision": "site-1-2-0123456789", "outsideWindows": true]
    ]

    @Test(
        "An update has ended, is waiting, or is in progress",
        arguments: [
            (Samples.update(["phase": "Completed"]), RolloutOutcome.completed),
            (Samples.update(["phase": "Aborted"]), .aborted),
            (Samples.update(["phase": "Superseded"]), .superseded),
            (Samples.update([:]), .pendingApproval),
            (Samples.update([:], spec: Samples.approval), nil),
            (Samples.update(["phase": "Progressing"]), nil),
            (Samples.update(["phase": "Paused"], spec: ["paused": true]), .paused),
            (Samples.update(["phase": "Paused"]), nil),
            (Samples.update(["waits": [["reason": "Paused"]]], spec: paused), .paused),
            (Samples.update([:], spec: paused), nil),
            (Samples.update(["phase": "Paused", "conditions": closed], spec: Samples.approval), .outsideWindow),
            (Samples.update(["conditions": closed], spec: Samples.approval), .outsideWindow),
            (Samples.update(["conditions": closed], spec: urgent), nil),
            (Samples.update(["phase": "Halted"]), .halted("the rollout has halted")),
            (Samples.update(["phase": "Halted"], spec: ["aborted": true]), nil),
        ])
    func derivesUpdateOutcome(update: ClusterUpdate, outcome: RolloutOutcome?) {
        #expect(RolloutSummary(update).outcome == outcome)
    }

    @Test("Once a user has requested another attempt, the previous attempt's halt is ignored")
    func ignoresHaltAfterRetry() {
        let waits: JSONValue = [["reason": "Halted", "message": "host-2 rolled back"]]
        var update = Samples.update(["phase": "Halted", "attempt": 1, "waits": waits], spec: Samples.approval)
        update.annotations["corbel.dev/retry"] = "2"
        #expect(RolloutSummary(update).outcome == nil)
        #expect(!RolloutSummary(update).text.contains("host-2 rolled back"))
        update.json["status", "attempt"] = 2
        #expect(RolloutSummary(update).outcome == .halted("the rollout has halted"))
        #expect(RolloutSummary(update).text.contains("host-2 rolled back"))
    }

    @Test("An update shows how many hosts are done, of the planned ones until its status counts them")
    func countsUpdatedHosts() {
        var update = Samples.update(plan: ["hosts": [["name": "a", "role": "control-plane", "impact": "Reboot"]]])
        let start = "update site-1-2-0123456789 of site is "
        #expect(update.sentence == start + "PendingApproval; 0 of 1 hosts are done")
        update.json["spec", "approval"] = Samples.approval["approval"]
        #expect(update.sentence == start + "Approved; 0 of 1 hosts are done")
        update.json["status"] = ["phase": "Progressing", "updatedHosts": 1, "totalHosts": 3]
        #expect(update.sentence == start + "Progressing; 1 of 3 hosts are done")
    }

    @Test("Updates are ordered by epoch and sequence, and not alphabetically")
    func ordersUpdatesNumerically() {
        let orders = ["a-b-1-9-x", "a-b-1-10-x", "a-b-2-1-x"].map { name in
            var update = ClusterUpdate(name: name)
            update.toRevision = name
            return update.order
        }
        #expect(orders[0] < orders[1] && orders[1] < orders[2])
    }
}

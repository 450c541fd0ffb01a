import CorbelAPI
import Effects
import Testing

@testable import CLI

@Suite("Checks")
struct CheckTests {
    let now = Timestamp(seconds: 1_000_000)

    static let unreachable: JSONValue = [
        "level": "Unknown", "reasons": [["level": "Unknown", "reason": "SiteUnreachable", "message": "silent: a"]],
    ]

    /// Returns the status of a cluster with a halted update, and with the given reason for not being up to date.
    static func halted(_ reason: String) -> JSONValue {
        [
            "phase": "Updating", "latestRevision": "r2",
            "waits": [["reason": "Halted", "message": "host-2 rolled back"]],
            "conditions": [["type": "UpToDate", "status": "False", "reason": .string(reason)]],
        ]
    }

    @Test(
        "The checks of a cluster find its problems",
        arguments: [
            ([:], true, "√ the cluster is running"),
            (["phase": "Pending"], false, "× the cluster is running\n    it is Pending"),
            (["readyHosts": 0], false, "× all hosts are ready\n    0 of 1"),
            (
                ["health": ["level": "Yellow", "reasons": [["message": "disk"]]]], true,
                "‼ the cluster is healthy\n    disk"
            ),
            (["health": ["level": "Red", "reasons": [["message": "quorum"]]]], false, "× the cluster is healthy"),
            (["health": [:]], false, "its health is unknown"),
            (["latestRevision": "r2"], true, "hint: run `corbel approve r2 -n default`"),
            (
                [
                    "latestRevision": "r2",
                    "conditions": [["type": "UpToDate", "status": "False", "reason": "Aborted"]],
                ],
                true, "run `corbel rollout revert site -n default` to undo the change"
            ),
            (halted("Halted"), false, "√ the intent is accepted"),
            (halted("Halted"), false, "× no update requires a decision\n    host-2 rolled back"),
            (halted("PendingApproval"), true, "hint: run `corbel approve r2 -n default`"),
            (["plane": "Site"], true, "√ the site is reachable"),
            (
                ["plane": "Site", "health": unreachable], false,
                "× the site is reachable\n    The site is unreachable\n"
            ),
        ] as [(JSONValue, Bool, String)])
    func clusters(status: JSONValue, hasPassed: Bool, part: String) {
        let group = ClusterChecks(cluster: Samples.runningCluster(status), hosts: [], now: now).group
        let report = CheckReport(groups: [group])
        #expect(report.hasPassed == hasPassed, "\(report.text)")
        #expect(report.text.contains(part), "\(report.text)")
        let needsAttention = report.text.contains("‼") ? "; needs attention: cluster default/site" : ""
        let result = hasPassed ? "passed\(needsAttention)" : "failed: cluster default/site"
        #expect(report.text.hasSuffix("\nResult: \(result)\n"), "\(report.text)")
        #expect(report.json["passed"] == .bool(hasPassed))
    }

    @Test("What a silent site has last reported about its hosts is no result")
    func silence() {
        let cluster = Samples.runningCluster(["plane": "Site", "health": Self.unreachable])
        let checks = ClusterChecks(cluster: cluster, hosts: [], now: now).group.checks
        #expect(
            checks.map(\.what) == [
                "the intent is accepted", "the site is reachable", "no update requires a decision",
            ])
    }

    @Test("Hosts that are unreachable, not approved or revoked are reported")
    func hosts() {
        var silent = EdgeHost(namespace: "default", name: "a")
        silent.isApproved = true
        silent.set(Condition("Reachable", .isFalse, reason: "Timeout", message: "silent for 6m"), now: now)
        var new = EdgeHost(namespace: "default", name: "b")
        new.set(Condition("Reachable", .isTrue, reason: "Heard"), now: now)
        #expect(FleetChecks.host(silent).map(\.level) == [.failure])
        #expect(FleetChecks.host(new).map(\.level) == [.warning])
        var maintained = silent
        maintained.isInMaintenance = true
        #expect(FleetChecks.host(maintained).map(\.level) == [.warning], "it may be off on purpose")
        var revoked = silent
        revoked.json["spec", "revoked"] = true
        #expect(FleetChecks.host(revoked).map(\.message) == ["it is revoked"])
        #expect(FleetChecks.hosts([revoked]).map(\.level) == [.ok], "a cluster that names the host reports it")
        #expect(FleetChecks.hosts([]).map(\.level) == [.failure])
    }

    @Test("Of a server that is not ready, the checks that fail are named")
    func readiness() {
        let body = "[+]ping ok\n[-]audit failed: the hub's disk is full\nreadyz check failed\n"
        let check = ServerChecks.ready(HTTPResponse(status: 503, body: Array(body.utf8)))
        #expect(check.level == .failure && check.message == "audit failed: the hub's disk is full", "\(check)")
        #expect(ServerChecks.ready(HTTPResponse(status: 200)).level == .ok)
    }

    @Test("A certificate that expires soon causes a warning")
    func certificates() {
        #expect(ServerChecks.certificate(until: now + .seconds(86_400), now: now).level == .warning)
        #expect(ServerChecks.certificate(until: now + .seconds(86_400 * 60), now: now).level == .ok)
    }
}

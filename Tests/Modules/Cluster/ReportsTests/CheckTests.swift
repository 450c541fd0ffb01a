import CorbelAPI
import Testing

@testable import Reports

@Suite("Checks")
struct CheckTests {
    let now = Timestamp(seconds: 1_000_000)

    static let unreachable: JSONValue = [
        "level": "Unknown",
        "reasons": [["level": "Unknown", "reason": "SiteUnreachable", "message": "unreachable: a"]],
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
            (halted("Halted"), false, "√ the spec is accepted"),
            (halted("Halted"), false, "× no update requires a decision\n    host-2 rolled back"),
            (halted("PendingApproval"), true, "hint: run `corbel approve r2 -n default`"),
            (["owner": "Site"], true, "√ the site is reachable"),
            (
                ["owner": "Site", "health": unreachable], false,
                "× the site is reachable\n    The site is unreachable\n"
            ),
        ] as [(JSONValue, Bool, String)])
    func findsClusterProblems(status: JSONValue, hasPassed: Bool, part: String) {
        let group = ClusterChecks(cluster: Samples.cluster(status), hosts: [], now: now).group
        let report = CheckReport(groups: [group])
        #expect(report.hasPassed == hasPassed, "\(report.text)")
        #expect(report.text.contains(part), "\(report.text)")
        let needsAttention = report.text.contains("‼") ? "; needs attention: cluster default/site" : ""
        let result = hasPassed ? "passed\(needsAttention)" : "failed: cluster default/site"
        #expect(report.text.hasSuffix("\nResult: \(result)\n"), "\(report.text)")
        #expect(report.json["passed"] == .bool(hasPassed))
    }

    @Test("The last report of an unreachable site is not checked")
    func skipsReportOfUnreachableSite() {
        let cluster = Samples.cluster(["owner": "Site", "health": Self.unreachable])
        let checks = ClusterChecks(cluster: cluster, hosts: [], now: now).group.checks
        #expect(
            checks.map(\.name) == [
                "the spec is accepted", "the site is reachable", "no update requires a decision",
            ])
    }

    @Test(
        "An agent that this release does not support fails the check",
        arguments: [(CorbelVersion.current, true), ("99.0.0", false), ("unknown", false)])
    func findsUnsupportedAgent(version: String, isSupported: Bool) {
        var host = EdgeHost(namespace: "default", name: "a")
        host.agentVersion = version
        let failures = FleetChecks.host(host).filter { $0.level == .failure }
        #expect(failures.map(\.name) == (isSupported ? [] : ["a runs a supported agent"]))
    }

    @Test("Hosts that are unreachable, not approved or revoked are reported")
    func findsHostProblems() {
        var unreachable = EdgeHost(namespace: "default", name: "a")
        unreachable.isApproved = true
        unreachable.set(
            Condition(.reachable, .isFalse, reason: .heartbeatMissing, message: "no heartbeat for 6m"), now: now)
        var new = EdgeHost(namespace: "default", name: "b")
        new.set(Condition(.reachable, .isTrue, reason: .heartbeatReceived), now: now)
        #expect(FleetChecks.host(unreachable).map(\.level) == [.failure])
        #expect(FleetChecks.host(new).map(\.level) == [.warning])
        var maintained = unreachable
        maintained.isInMaintenance = true
        #expect(FleetChecks.host(maintained).map(\.level) == [.warning], "it may be off on purpose")
        var revoked = unreachable
        revoked.json["spec", "revoked"] = true
        #expect(FleetChecks.host(revoked).map(\.message) == ["it is revoked"])
        #expect(FleetChecks.hosts([revoked]).map(\.level) == [.ok], "a cluster that names the host reports it")
        #expect(FleetChecks.hosts([]).map(\.level) == [.failure])
    }
}

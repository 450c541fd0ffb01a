import CorbelAPI
import Reports
import Testing

@Suite("Explanations")
struct ExplanationTests {
    let now = Timestamp(seconds: 1_000_000)

    static let waits: JSONValue = [
        [
            "reason": "HostNotRegistered", "message": "no EdgeHost b has registered",
            "on": "EdgeHost.corbel.dev default/b",
            "since": "1970-01-12T13:44:40Z", "unblockedBy": "the host b registers",
        ]
    ]

    @Test("A wait shows its reason, its object and what ends it, with its age at the time of display")
    func showsWaitDetails() {
        let cluster = Samples.cluster(["phase": "Pending", "waits": Self.waits])
        let explanation = Explanation(cluster, updates: [], hosts: [], now: now)
        for part in [
            "site is Pending; 1 of 1 hosts are ready; health Healthy", "no EdgeHost b has registered",
            "on:         EdgeHost.corbel.dev default/b", "since:      2m ago", "ends when:  the host b registers",
        ] { #expect(explanation.text.contains(part), "\(part) in \(explanation.text)") }
        let wait = explanation.json["waits"]?.arrayValue?.first
        #expect(wait?["ageSeconds"] == 120)
        #expect(
            Explanation(cluster, updates: [], hosts: [], now: now + .seconds(60)).json["waits"]?.arrayValue?.first?[
                "ageSeconds"]
                == 180)
    }

    @Test("The waits of a cluster and its updates are listed together, without duplicates")
    func mergesWaitsOfUpdates() {
        let cluster = Samples.cluster(["waits": Self.waits])
        let same = Samples.update(["waits": Self.waits], spec: Samples.approval)
        let other = Samples.update(["waits": [["reason": "PendingApproval", "message": "no one has approved it"]]])
        let ended = Samples.update(["phase": "Completed", "waits": [["message": "old"]]])
        let explanation = Explanation(cluster, updates: [same, other, ended], hosts: [], now: now)
        #expect(explanation.waits.map(\.message) == ["no EdgeHost b has registered", "no one has approved it"])
    }

    @Test("A change whose update was aborted stays a finding until the cluster requests something else")
    func reportsAbortedUpdate() {
        let conditions: JSONValue = [["type": "UpToDate", "status": "False", "reason": "Aborted"]]
        let cluster = Samples.cluster(["latestRevision": "r2", "conditions": conditions])
        let findings = Explanation(cluster, updates: [], hosts: [], now: now).findings
        #expect(findings.count == 1 && findings.first?.contains("update r2 was aborted") == true, "\(findings)")
        #expect(findings.first?.contains("`corbel rollout revert site -n default`") == true, "\(findings)")
        let undone = Samples.cluster(["conditions": conditions])
        #expect(Explanation(undone, updates: [], hosts: [], now: now).findings.isEmpty)
    }

    @Test("What a restored update waited for at the time of the backup is not shown")
    func hidesWaitsFromBackup() {
        var update = Samples.update(["phase": "Progressing", "waits": Self.waits], spec: Samples.approval)
        update.annotations["corbel.dev/restored"] = "1970-01-01T00:00:00Z"
        let own = Explanation(update, site: .reachable, now: now)
        #expect(own.waits.map(\.reason) == [.restored] && own.text.contains("a backup of 1970-01-01T00:00:00Z"))
        #expect(Explanation(Samples.cluster(), updates: [update], hosts: [], now: now).waits.isEmpty)
    }

    static let unreachable: JSONValue = [
        "level": "Unknown",
        "reasons": [["level": "Unknown", "reason": "SiteUnreachable", "message": "unreachable: a"]],
    ]

    /// Returns hosts of the cluster that have been unreachable for the given number of seconds.
    private func unreachableHosts(_ outages: [(name: String, seconds: Int)]) -> [EdgeHost] {
        outages.map { name, seconds in
            var host = EdgeHost(namespace: "default", name: name)
            host.consumerCluster = "site"
            host.set(Condition(.reachable, .isFalse, reason: "HeartbeatMissing"), now: now - .seconds(seconds))
            return host
        }
    }

    @Test("Stale information is shown with its age, and with what would end the outage")
    func showsAgeOfOutage() {
        let hosts = unreachableHosts([("a", 720), ("spare", 60)])
        func explanation(_ status: JSONValue) -> Explanation {
            Explanation(Samples.cluster(status), updates: [], hosts: hosts, now: now)
        }
        var health = Self.unreachable
        health["reported"] = ["level": "Red", "reasons": [["level": "Red", "message": "etcd has no quorum"]]]
        let offline = explanation(["owner": "Site", "members": ["a"], "health": health])
        #expect(
            offline.text.contains("The site has been unreachable for 12m. Everything else is from its last report."))
        #expect(offline.summary.contains("1 of 1 hosts were ready; health Unknown"))
        #expect(offline.findings == ["Unhealthy: etcd has no quorum"])
        #expect(offline.waits.map(\.message) == ["unreachable: a"])
        #expect(offline.waits.first?.unblockedBy.contains("`corbel cluster force-detach site -n default`") == true)
        #expect(offline.json["unreachableAgeSeconds"] == 720)
        let reachable = explanation(["owner": "Site"])
        #expect(!reachable.text.contains("unreachable") && reachable.json["unreachableSince"] == nil)
    }

    @Test(
        "Unreachable hosts are named, unless the site's last report accounts for them",
        arguments: [(3, true), (1, false)])
    func warnsOfStaleReport(readyHosts: Int, isNamed: Bool) {
        let cluster = Samples.cluster([
            "owner": "Site", "members": ["a", "b", "c"], "hosts": 3, "readyHosts": JSONValue(readyHosts),
        ])
        let hosts = unreachableHosts([("b", 600), ("c", 600)])
        let waits = Explanation(cluster, updates: [], hosts: hosts, now: now).waits.map(\.message)
        #expect(waits.contains { $0.hasPrefix("no heartbeat from b, c: ") } == isNamed, "\(waits)")
    }

    @Test(
        "An update shows what it waits for, even if its site has not reported anything yet",
        arguments: [
            (Samples.update([:]), .reachable, ["PendingApproval"]),
            (Samples.update([:], spec: Samples.approval), .reachable, ["NotAcknowledged"]),
            (Samples.update([:], spec: Samples.approval), .unreachable(since: nil), ["SiteUnreachable"]),
            (
                Samples.update(["waits": [["reason": "PendingApproval"]]], spec: Samples.approval),
                .unreachable(since: nil), ["SiteUnreachable"]
            ),
            (
                Samples.update(["phase": "Progressing", "waits": [["reason": "HostApplying"]]]), .reachable,
                ["HostApplying"]
            ),
            (Samples.update(["phase": "Completed"]), .unreachable(since: nil), []),
        ] as [(ClusterUpdate, SiteConnectivity, [String])])
    func infersUpdateWaits(update: ClusterUpdate, site: SiteConnectivity, reasons: [String]) {
        #expect(UpdateWaits(update: update, site: site).all.compactMap { $0.reason?.rawValue } == reasons)
    }

    @Test("The provider's waits come before those that they cause")
    func putsProviderFirst() {
        let waits: JSONValue = [
            ["reason": "HostNotRegistered", "message": "host"], ["reason": "CreatingInstance", "message": "machine"],
            ["reason": "ProviderFailed", "message": "quota"],
        ]
        let cluster = Samples.cluster(["waits": waits])
        let messages: [String] = Explanation(cluster, updates: [], hosts: [], now: now).waits.map { $0.message }
        #expect(messages == ["quota", "machine", "host"])
        #expect(EdgeClusterSummary(cluster).text.hasSuffix("waiting: quota"))
    }
}

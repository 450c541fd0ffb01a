import CorbelAPI
import HTML
import Reports
import Testing

@testable import Console

@Suite("Contents of pages")
struct PageTests {
    private static let now = Timestamp(seconds: 1_800_000_000)
    private static let query = PageQuery([])

    private func fleet(
        _ clusters: [EdgeCluster], hosts: [EdgeHost] = [], _ updates: [ClusterUpdate] = [], _ query: PageQuery = query
    ) -> String {
        let desiredUpdates = Dictionary(updates.map { ($0.key, $0) }) { $1 }
        return FleetPage(clusters, hosts: hosts, desiredUpdates: desiredUpdates, query: query, now: Self.now).content
            .markup
    }

    @Test("The most urgent cluster comes first, whatever its name")
    func sortsByUrgency() throws {
        let clusters = [
            Samples.cluster("a-healthy"), Samples.cluster("b-updating", ["phase": "Updating"]),
            Samples.cluster("c-pending", ["latestRevision": "c-pending-1-2-abc"]),
            // After a change to two hundred clusters, the broken one must still be easy to find.
            Samples.cluster("d-red", ["health": ["level": "Red"], "latestRevision": "d-red-1-2-abc"]),
        ]
        let text = fleet(clusters, [Samples.update(of: "c-pending"), Samples.update(of: "d-red")])
        let positions = try ["d-red", "c-pending", "b-updating", "a-healthy"].map { name in
            try #require(text.firstRange(of: "clusters/default/\(name)")?.lowerBound)
        }
        #expect(positions == positions.sorted())
    }

    @Test("An unreachable site is neither healthy nor failed, and shows the age of its last report")
    func showsUnreachableSite() {
        var cluster = Samples.cluster("site", ["owner": "Site", "members": ["a"]])
        cluster.json["status", "health"] = ["level": "Unknown", "reasons": [["reason": "SiteUnreachable"]]]
        var host = Samples.host("a", of: "site")
        host.set(Condition(.reachable, .isFalse, reason: .heartbeatMissing), now: Self.now - .seconds(7200))
        let text = fleet([cluster], hosts: [host])
        #expect(text.contains("badge neutral"))
        #expect(text.contains("The site has been unreachable for 120m"))
        #expect(!text.contains(" success\"") && !text.contains(" danger\""))
    }

    @Test("A cluster is not shown as healthy while its last report counts an unreachable host as ready")
    func warnsOfStaleReport() {
        var host = Samples.host("a", of: "site")
        host.set(Condition(.reachable, .isFalse, reason: .heartbeatMissing), now: Self.now)
        let text = fleet([Samples.cluster("site", ["owner": "Site", "members": ["a"]])], hosts: [host])
        #expect(text.contains("Needs attention") && text.contains("no heartbeat from a"))
    }

    @Test("The squares of a cluster agree with its number of ready hosts, and show no unreachable host as ready")
    func squaresMatchReadyHosts() {
        var cluster = Samples.cluster("site", ["members": ["a", "b", "c"], "readyHosts": 1])
        cluster.json["spec", "pools"] = [["name": "cp", "role": "control-plane", "hosts": ["a", "b", "c"]]]
        var unreachable = Samples.host("c", of: "site")
        unreachable.set(Condition(.reachable, .isFalse, reason: .heartbeatMissing), now: Self.now)
        let hosts = [Samples.host("a", of: "site"), Samples.host("b", of: "site"), unreachable]
        #expect(HostSquares(cluster, hosts: hosts, site: .reachable).tones == [.success, .warning, .neutral])
        #expect(
            HostSquares(cluster, hosts: [], site: .unreachable(since: nil)).tones == [.neutral, .neutral, .neutral])
        // The cluster has not noticed the outage yet.
        cluster.json["status", "readyHosts"] = 3
        #expect(HostSquares(cluster, hosts: hosts, site: .reachable).tones == [.success, .success, .neutral])
    }

    @Test("The first page counts hosts that wait for approval, even before there is a cluster")
    func countsUnapprovedHosts() {
        let host = Samples.host("new", isApproved: false)
        let cluster = Samples.cluster("site")
        #expect(fleet([], hosts: [host]).contains("<strong>1</strong> new host to approve"))
        #expect(fleet([cluster], hosts: [host, host]).contains("<strong>2</strong> new hosts to approve"))
        #expect(!fleet([cluster], hosts: [Samples.host("a")]).contains("to approve"))
    }

    @Test("A cluster's page shows once why a change has halted, and what to do next")
    func showsHaltReasonOnce() {
        let reason = "a rolled back to what it ran before"
        let status: JSONValue = [
            "health": ["level": "Yellow", "reasons": [["level": "Yellow", "message": .string(reason)]]],
            "waits": [["reason": "Halted", "message": .string(reason)]],
        ]
        let update = Self.haltedUpdate(reason)
        let page = ClusterPage(
            cluster: Samples.cluster("site", status), hosts: [], updates: [update], revision: nil, now: Self.now)
        let text = page.content.markup
        #expect(text.ranges(of: reason).count == 1)
        #expect(text.contains("Open the change to retry, abort or undo it."))
        #expect(!text.contains("Problems") && !text.contains("Waiting because"))

        let change = UpdatePage(update: update, site: .notPivoted, now: Self.now).content.markup
        #expect(change.ranges(of: reason).count == 1)
        // Not every halted update can be reverted, and only the site knows.
        #expect(change.contains("The halt ends when it is retried with <code>corbel rollout resume site</code>."))
        #expect(!change.contains("corbel rollout revert"))
    }

    private static func haltedUpdate(_ reason: String) -> ClusterUpdate {
        let remedy = "it is retried with `corbel rollout resume site`"
        var update = Samples.update()
        update.json["spec", "approval"] = ["approved": true, "revision": .string(update.toRevision)]
        update.json["status"] = [
            "phase": "Halted",
            "waits": [["reason": "Halted", "message": .string(reason), "unblockedBy": .string(remedy)]],
            "conditions": [["type": "Halted", "status": "True", "reason": "HostReverted", "message": .string(reason)]],
        ]
        return update
    }

    @Test("An unreachable host shows for how long, and what to check")
    func showsUnreachableHost() {
        var host = Samples.host("a", of: "site")
        host.set(Condition(.reachable, .isFalse, reason: .heartbeatMissing), now: Self.now - .seconds(7200))
        let text = HostPage(host: host, now: Self.now).content.markup
        #expect(text.contains("has been unreachable for 120m. Check its power"))
        #expect(HostTable(hosts: [host], now: Self.now).table.markup.contains("Unreachable</span> for 120m"))
    }

    @Test("Of the problems of a degraded cluster, its card names the lost host")
    func prefersUnreachableHostFinding() {
        let reasons: JSONValue = [
            ["level": "Yellow", "reason": "DatastoreMemberUnhealthy", "message": "the etcd member of a is unhealthy"],
            ["level": "Yellow", "reason": "HostUnreachable", "message": "a is unreachable"],
        ]
        let cluster = Samples.cluster("site", ["health": ["level": "Yellow", "reasons": reasons]])
        let status = DisplayStatus(cluster, site: .reachable, desiredUpdate: nil)
        #expect(status.label == "Degraded" && status.detail == "a is unreachable")
    }

    @Test("A host is not shown as healthy while its cluster waits for its node")
    func showsUnreadyHost() {
        let waits: JSONValue = [["reason": "NodeNotReady", "message": "the node a is not ready", "on": "Node a"]]
        let page = ClusterPage(
            cluster: Samples.cluster("site", ["waits": waits]),
            hosts: [Samples.host("a", of: "site"), Samples.host("b", of: "site")], updates: [], revision: nil,
            now: Self.now)
        let badges = page.content.markup.matches(of: /<td[^>]*><span class="badge [a-z]+">([^<]*)<\/span>/)
        #expect(badges.map { String($0.1) } == ["Not ready", "In use"])
    }

    @Test(
        "A wait names its object, unless its message does",
        arguments: [("host-1 is being reset", false), ("host-10 is being reset", true)])
    func waitNamesItsObject(_ message: String, _ isAdded: Bool) {
        let wait = RecordedWait(json: ["message": .string(message), "on": "HostMachine default/host-1"])
        let text = WaitList(waits: [wait], now: Self.now).section.markup
        #expect(text.contains("(HostMachine default/host-1)") == isAdded)
    }

    @Test(
        "Commands between backticks are marked as code",
        arguments: [
            ("run `corbel <x>` now", "run <code>corbel &lt;x&gt;</code> now"), ("one ` only", "one ` only"), ("", ""),
        ])
    func marksCommandsAsCode(_ text: String, _ markup: String) { #expect(HTML.prose(text).markup == markup) }

    @Test("A discarded change does not wait for approval")
    func discardedChangeIsOutOfSync() {
        let cluster = Samples.cluster("site", ["latestRevision": "site-1-2-abc"])
        var update = Samples.update()
        #expect(fleet([cluster], [update]).contains("Waiting for approval"))
        update.json["spec", "aborted"] = true
        update.json["status", "phase"] = "Aborted"
        for updates in [[update], []] {
            let text = fleet([cluster], updates)
            #expect(text.contains("Out of sync") && !text.contains("Waiting for approval"))
        }
        // Reverting a change that never started gives the same revision under another name.
        let same = Samples.cluster("site", ["currentRevision": "site-1-1-abc", "latestRevision": "site-1-3-abc"])
        #expect(fleet([same]).contains("Healthy"))
    }

    private static let pending: JSONValue = ["latestRevision": "site-1-2-abc"]
    private static let waiting: JSONValue = [
        "waits": [["reason": "PendingApproval", "message": "no one has approved it"]]
    ]

    private static let outsideWindow: JSONValue = [["type": "UpToDate", "status": "False", "reason": "OutsideWindow"]]

    private static let busy: JSONValue = ["level": "Yellow", "reasons": [["reason": "ResourceThreshold"]]]

    @Test(
        "Each state has its label",
        arguments: [
            (["phase": "Deleting"], false, "Being deleted"), ([:], false, "Waiting for approval"),
            (waiting, true, "Being updated"), (["phase": "Updating"], true, "Being updated"),
            (["phase": "Updating", "waits": [["reason": "DowntimeNotApproved"]]], true, "Action required"),
            (["phase": "Updating", "health": ["level": "Red"]], true, "Unhealthy"),
            (["latestRevision": "r1", "health": ["level": "Yellow"]], true, "Degraded"),
            (["latestRevision": "r1", "health": busy], true, "Degraded"),
            (["latestRevision": "r1", "health": ["level": "Unknown"]], true, "Unknown"),
            (["latestRevision": "r1", "readyHosts": 0], true, "Settling"),
            (["phase": "Provisioning", "waits": [["reason": "HostNotApproved"]]], true, "Action required"),
            (["waits": [["reason": "Restored"]]], false, "Unknown"),
            (["phase": "Updating", "waits": [["reason": "Halted"]]], true, "Needs attention"),
            (
                [
                    "phase": "Updating", "waits": [["reason": "Halted"]],
                    "conditions": [["type": "UpToDate", "status": "False", "reason": "PendingApproval"]],
                ], false, "Waiting for approval"
            ),
            (["conditions": outsideWindow], true, "Waiting for its window"),
            (["phase": "Updating", "conditions": outsideWindow], true, "Waiting for its window"),
            // This may take days, which must not hide a problem.
            (["conditions": outsideWindow, "health": ["level": "Yellow"]], true, "Degraded"),
        ] as [(JSONValue, Bool, String)])
    func labelsClusterStatus(_ status: JSONValue, _ isApproved: Bool, _ label: String) {
        var cluster = Samples.cluster("site", Self.pending)
        for field in status.objectValue ?? [:] { cluster.json["status", field.key] = field.value }
        var update = Samples.update()
        if isApproved { update.json["spec", "approval"] = ["approved": true, "revision": .string(update.toRevision)] }
        #expect(DisplayStatus(cluster, site: .reachable, desiredUpdate: update).label == label)
    }

    @Test("Text from outside is escaped everywhere")
    func escapesUntrustedText() {
        let script = "<script>alert('x')</script>\"&"
        let cluster = Samples.cluster("site", ["waits": [["message": .string(script)]], "phase": "Updating"])
        var update = Samples.update()
        update.plan.json["warnings"] = [["message": .string(script)]]
        update.plan.json["layers"] = [
            ["layer": .string(script), "changes": [["path": .string(script), "to": .string(script)]]]
        ]
        var host = Samples.host("a")
        host.json["status", "os"] = ["version": .string(script)]
        let pages: [any Page] = [
            FleetPage([cluster], hosts: [], desiredUpdates: [:], query: PageQuery([("search", script)]), now: Self.now),
            FleetPage([cluster], hosts: [], desiredUpdates: [:], query: Self.query, now: Self.now),
            UpdatePage(update: update, site: .notPivoted, now: Self.now), HostPage(host: host, now: Self.now),
            SignInPage(destination: script, provider: script, error: script),
            ErrorPage(StatusError(.invalid, script), back: ConsolePath.root),
        ]
        for page in pages {
            let text = String(decoding: PageLayout(page: page, user: "ada").document, as: UTF8.self)
            #expect(!text.contains("<script>"), "\(page.title)")
            #expect(text.contains("&lt;script&gt;alert(&#39;x&#39;)&lt;/script&gt;&quot;&amp;"), "\(page.title)")
        }
    }

    @Test("A search narrows the list, and reports if it finds nothing")
    func filtersBySearch() {
        let clusters = [Samples.cluster("north"), Samples.cluster("south")]
        let found = fleet(clusters, [], PageQuery([("search", "nor")]))
        #expect(found.contains("clusters/default/north") && !found.contains("clusters/default/south"))
        #expect(fleet(clusters, [], PageQuery([("search", "west")])).contains("No cluster has “west” in its name"))
    }

    @Test("An update shows what it will do, when, and what could go wrong")
    func showsPlanAndForecast() {
        let text = UpdatePage(update: Samples.update(), site: .notPivoted, now: Self.now).content.markup
        for part in [
            "This affects 2 hosts in this order: a, b.", "another image is written to the other slot", "2.0.0 → 2.1.0",
            "a does not come back", "Halts; API available", "It continues when a is back.", "Approve this change",
            "class=\"expected\"", "down 1m", "Forecast: 5m (4m55s to 5m5s), safe.", "this cluster has no history yet",
        ] {
            #expect(text.contains(part), "\(part)")
        }
    }

    @Test("Hosts without any impact do not count as affected")
    func omitsUnaffectedHosts() {
        var update = Samples.update()
        update.plan.json["hosts"] = [["name": "a", "pool": "cp", "role": "control-plane", "impact": "NoOp"]]
        update.plan.json["impact"] = "WorkloadRollout"
        #expect(
            update.effect
                == "No hosts are affected. Pods restart according to the update strategies of their workloads.")
    }

    @Test(
        "The buttons are the actions that are possible now",
        arguments: [
            ("PendingApproval", "", ["Approve this change", "Discard"]),
            ("Progressing", "", ["Pause", "Abort"]),
            ("Progressing", "paused", ["Resume", "Abort"]),
            ("Halted", "", ["Retry", "Abort"]),
            ("Halted", "aborted", []),
            ("Completed", "", []),
        ])
    func offersAvailableActions(_ phase: String, _ field: String, _ expected: [String]) {
        var update = Samples.update()
        if !field.isEmpty { update.json["spec", field] = true }
        if phase != "PendingApproval" {
            update.json["spec", "approval"] = ["approved": true, "revision": .string(update.toRevision)]
        }
        update.json["status", "phase"] = .string(phase)
        let text = UpdatePage(update: update, site: .notPivoted, now: Self.now).content.markup
        let buttons = text.matches(of: /<button[^>]*>([^<]*)<\/button>/).map { String($0.1) }
        #expect(buttons == expected)
    }
}

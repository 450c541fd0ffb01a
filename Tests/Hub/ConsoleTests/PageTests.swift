import CorbelAPI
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
        let wanted = Dictionary(updates.map { ($0.key, $0) }) { $1 }
        return FleetPage(clusters, hosts: hosts, wanted: wanted, query: query, now: Self.now).content.markup
    }

    @Test("The most urgent cluster comes first, whatever its name")
    func order() throws {
        let clusters = [
            Samples.cluster("a-well"), Samples.cluster("b-updating", ["phase": "Updating"]),
            Samples.cluster("c-asking", ["latestRevision": "c-asking-1-2-abc"]),
            // After a change to two hundred clusters, the broken one must still be easy to find.
            Samples.cluster("d-red", ["health": ["level": "Red"], "latestRevision": "d-red-1-2-abc"]),
        ]
        let text = fleet(clusters, [Samples.update(of: "c-asking"), Samples.update(of: "d-red")])
        let places = try ["d-red", "c-asking", "b-updating", "a-well"].map { name in
            try #require(text.firstRange(of: "clusters/default/\(name)")?.lowerBound)
        }
        #expect(places == places.sorted())
    }

    @Test("A silent site is neither healthy nor broken, and shows the age of its last report")
    func silence() {
        var cluster = Samples.cluster("site", ["plane": "Site", "members": ["a"]])
        cluster.json["status", "health"] = ["level": "Unknown", "reasons": [["reason": "SiteUnreachable"]]]
        var host = Samples.host("a", of: "site")
        host.set(Condition("Reachable", .isFalse, reason: "Silent"), now: Self.now - .seconds(7200))
        let text = fleet([cluster], hosts: [host])
        #expect(text.contains("badge silent"))
        #expect(text.contains("The site has been unreachable for 120m"))
        #expect(!text.contains(" good\"") && !text.contains(" bad\""))
    }

    @Test("A cluster is not shown as healthy while a host is silent that its last report counts as ready")
    func doubt() {
        var host = Samples.host("a", of: "site")
        host.set(Condition("Reachable", .isFalse, reason: "Silent"), now: Self.now)
        let text = fleet([Samples.cluster("site", ["plane": "Site", "members": ["a"]])], hosts: [host])
        #expect(text.contains("Needs attention") && text.contains("the hub does not hear from a"))
    }

    @Test("The squares of a cluster agree with its number of ready hosts, and show no silent host as ready")
    func squares() {
        var cluster = Samples.cluster("site", ["members": ["a", "b", "c"], "readyHosts": 1])
        cluster.json["spec", "pools"] = [["name": "cp", "role": "control-plane", "hosts": ["a", "b", "c"]]]
        var silent = Samples.host("c", of: "site")
        silent.set(Condition("Reachable", .isFalse, reason: "Silent"), now: Self.now)
        let hosts = [Samples.host("a", of: "site"), Samples.host("b", of: "site"), silent]
        #expect(HostSquares(cluster, hosts: hosts, site: .reachable).tones == [.good, .warns, .silent])
        #expect(HostSquares(cluster, hosts: [], site: .silent(since: nil)).tones == [.silent, .silent, .silent])
        // The cluster has not noticed the silence yet.
        cluster.json["status", "readyHosts"] = 3
        #expect(HostSquares(cluster, hosts: hosts, site: .reachable).tones == [.good, .good, .silent])
    }

    @Test("The first page counts hosts that wait for approval, even before there is a cluster")
    func newHosts() {
        let host = Samples.host("new", isApproved: false)
        let cluster = Samples.cluster("site")
        #expect(fleet([], hosts: [host]).contains("<strong>1</strong> new host to approve"))
        #expect(fleet([cluster], hosts: [host, host]).contains("<strong>2</strong> new hosts to approve"))
        #expect(!fleet([cluster], hosts: [Samples.host("a")]).contains("to approve"))
    }

    @Test("A cluster's page gives the reason of a halted change once, with the way to decide about it")
    func halted() {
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

        let change = UpdatePage(update: update, site: .none, now: Self.now).content.markup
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
    func silentHost() {
        var host = Samples.host("a", of: "site")
        host.set(Condition("Reachable", .isFalse, reason: "Silent"), now: Self.now - .seconds(7200))
        let text = HostPage(host: host, now: Self.now).content.markup
        #expect(text.contains("has been unreachable for 120m. Check its power"))
        #expect(HostTable(hosts: [host], now: Self.now).table.markup.contains("Unreachable</span> for 120m"))
    }

    @Test("Of the problems of a degraded cluster, its card names the lost host")
    func lostHost() {
        let reasons: JSONValue = [
            ["level": "Yellow", "reason": "EtcdMemberUnhealthy", "message": "the etcd member of a is unhealthy"],
            ["level": "Yellow", "reason": "HostUnreachable", "message": "a has not been heard from"],
        ]
        let cluster = Samples.cluster("site", ["health": ["level": "Yellow", "reasons": reasons]])
        let standing = ClusterStanding(cluster, site: .reachable, wanted: nil)
        #expect(standing.word == "Degraded" && standing.detail == "a has not been heard from")
    }

    @Test("A host is not shown as healthy while its cluster waits for its node")
    func unreadyHost() {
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
    func awaited(_ message: String, _ isAdded: Bool) {
        let wait = WaitReason(json: ["message": .string(message), "on": "HostMachine default/host-1"])
        let text = WaitList(waits: [wait], now: Self.now).section.markup
        #expect(text.contains("(HostMachine default/host-1)") == isAdded)
    }

    @Test(
        "Commands between backticks are marked as code",
        arguments: [
            ("run `corbel <x>` now", "run <code>corbel &lt;x&gt;</code> now"), ("one ` only", "one ` only"), ("", ""),
        ])
    func prose(_ text: String, _ markup: String) { #expect(HTML.prose(text).markup == markup) }

    @Test("A change that was dropped does not wait for approval")
    func dropped() {
        let cluster = Samples.cluster("site", ["latestRevision": "site-1-2-abc"])
        var update = Samples.update()
        #expect(fleet([cluster], [update]).contains("Waiting for approval"))
        update.json["spec", "aborted"] = true
        update.json["status", "phase"] = "Aborted"
        for updates in [[update], []] {
            let text = fleet([cluster], updates)
            #expect(text.contains("Out of sync") && !text.contains("Waiting for approval"))
        }
        // Taking back a change that never began gives the same revision under another name.
        let same = Samples.cluster("site", ["currentRevision": "site-1-1-abc", "latestRevision": "site-1-3-abc"])
        #expect(fleet([same]).contains("Healthy"))
    }

    private static let pending: JSONValue = ["latestRevision": "site-1-2-abc"]
    private static let waiting: JSONValue = [
        "waits": [["reason": "PendingApproval", "message": "no one has approved it"]]
    ]

    private static let closed: JSONValue = [["type": "UpToDate", "status": "False", "reason": "OutsideWindow"]]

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
            (["conditions": closed], true, "Waiting for its window"),
            (["phase": "Updating", "conditions": closed], true, "Waiting for its window"),
            // This may take days, which must not hide a problem.
            (["conditions": closed, "health": ["level": "Yellow"]], true, "Degraded"),
        ] as [(JSONValue, Bool, String)])
    func standing(_ status: JSONValue, _ isApproved: Bool, _ word: String) {
        var cluster = Samples.cluster("site", Self.pending)
        for field in status.objectValue ?? [:] { cluster.json["status", field.key] = field.value }
        var update = Samples.update()
        if isApproved { update.json["spec", "approval"] = ["approved": true, "revision": .string(update.toRevision)] }
        #expect(ClusterStanding(cluster, site: .reachable, wanted: update).word == word)
    }

    @Test("Text from outside is escaped everywhere")
    func escaping() {
        let script = "<script>alert('x')</script>\"&"
        let cluster = Samples.cluster("site", ["waits": [["message": .string(script)]], "phase": "Updating"])
        var update = Samples.update()
        update.plan["warnings"] = [["message": .string(script)]]
        update.plan["layers"] = [
            ["layer": .string(script), "changes": [["path": .string(script), "to": .string(script)]]]
        ]
        var host = Samples.host("a")
        host.json["status", "os"] = ["version": .string(script)]
        let pages: [any Page] = [
            FleetPage([cluster], hosts: [], wanted: [:], query: PageQuery([("search", script)]), now: Self.now),
            FleetPage([cluster], hosts: [], wanted: [:], query: Self.query, now: Self.now),
            UpdatePage(update: update, site: .none, now: Self.now), HostPage(host: host, now: Self.now),
            SignInPage(destination: script, provider: script, problem: script),
            ProblemPage(StatusError(.invalid, script), back: ConsolePath.root),
        ]
        for page in pages {
            let text = String(decoding: PageLayout(page: page, user: "ada").document, as: UTF8.self)
            #expect(!text.contains("<script>"), "\(page.title)")
            #expect(text.contains("&lt;script&gt;alert(&#39;x&#39;)&lt;/script&gt;&quot;&amp;"), "\(page.title)")
        }
    }

    @Test("A search narrows the list, and reports if it finds nothing")
    func search() {
        let clusters = [Samples.cluster("north"), Samples.cluster("south")]
        let found = fleet(clusters, [], PageQuery([("search", "nor")]))
        #expect(found.contains("clusters/default/north") && !found.contains("clusters/default/south"))
        #expect(fleet(clusters, [], PageQuery([("search", "west")])).contains("No cluster has “west” in its name"))
    }

    @Test("An update shows what it will do, when, and what could go wrong")
    func update() {
        let text = UpdatePage(update: Samples.update(), site: .none, now: Self.now).content.markup
        for part in [
            "This affects 2 hosts in this order: a, b.", "another image is written to the other slot", "2.0.0 → 2.1.0",
            "a does not come back", "Halts; API available", "It continues when a is back.", "Approve this change",
            "class=\"expected\"", "down 60s", "Forecast: 5m (4m55s to 5m5s), safe.", "this cluster has no history yet",
        ] {
            #expect(text.contains(part), "\(part)")
        }
    }

    @Test("Hosts without any impact do not count as touched")
    func untouched() {
        var update = Samples.update()
        update.plan["hosts"] = [["name": "a", "pool": "cp", "role": "control-plane", "impact": "NoOp"]]
        update.plan["impact"] = "WorkloadRollout"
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
    func buttons(_ phase: String, _ field: String, _ expected: [String]) {
        var update = Samples.update()
        if !field.isEmpty { update.json["spec", field] = true }
        if phase != "PendingApproval" {
            update.json["spec", "approval"] = ["approved": true, "revision": .string(update.toRevision)]
        }
        update.json["status", "phase"] = .string(phase)
        let text = UpdatePage(update: update, site: .none, now: Self.now).content.markup
        let buttons = text.matches(of: /<button[^>]*>([^<]*)<\/button>/).map { String($0.1) }
        #expect(buttons == expected)
    }
}

@Suite("Chart of a rollout")
struct RolloutChartTests {
    private static let now = Timestamp(seconds: 1_800_000_000)

    @Test("Actual times appear beside the expected ones, counted from the start")
    func actual() throws {
        var update = Samples.update()
        update.json["status"] = [
            "phase": "Progressing", "startedAt": .string((Self.now - .seconds(200)).rfc3339),
            "hosts": [
                [
                    "name": "a", "phase": "Done", "beganAt": .string((Self.now - .seconds(190)).rfc3339),
                    "endedAt": .string((Self.now - .seconds(70)).rfc3339),
                ],
                ["name": "b", "phase": "Draining", "beganAt": .string((Self.now - .seconds(60)).rfc3339)],
                ["name": "c", "phase": "Pending"],
            ],
        ]
        let rows = try #require(RolloutChart(update, now: Self.now)).rows
        #expect(rows.map(\.host) == ["a", "b", "c"])
        #expect(rows.map(\.actual) == [.seconds(10) ... .seconds(130), .seconds(140) ... .seconds(200), nil])
        #expect(rows.map(\.isUnderWay) == [false, true, false])
        #expect(rows.map(\.expected) == [.seconds(10) ... .seconds(140), .seconds(150) ... .seconds(290), nil])
    }

    @Test("The bar of a host that rolled back ends when it did, so that it does not outgrow the others")
    func rolledBack() throws {
        var update = Samples.update()
        update.json["status"] = [
            "phase": "Halted", "startedAt": .string((Self.now - .seconds(9000)).rfc3339),
            "hosts": [
                [
                    "name": "a", "phase": "Reverted", "beganAt": .string((Self.now - .seconds(8990)).rfc3339),
                    "since": .string((Self.now - .seconds(8800)).rfc3339),
                ]
            ],
        ]
        let chart = try #require(RolloutChart(update, now: Self.now))
        #expect(chart.rows.map(\.actual) == [.seconds(10) ... .seconds(200), nil])
        #expect(chart.drawing.markup.contains("class=\"actual bad\""))
    }

    @Test("Absurd numbers in a forecast break nothing")
    func nonsense() throws {
        var update = Samples.update()
        let span: JSONValue = ["typical": 0, "atLeast": .integer(.min), "atMost": .integer(.max)]
        update.forecast?["hosts"] = [["name": "a", "beginsSeconds": span, "endsSeconds": span, "downSeconds": span]]
        let chart = try #require(RolloutChart(update, now: Self.now))
        #expect(chart.drawing.markup.contains("class=\"latest\""))
    }

    @Test("An update without a forecast and without progress has no chart")
    func nothing() {
        var update = Samples.update()
        update.forecast = nil
        #expect(RolloutChart(update, now: Self.now) == nil)
    }

    @Test("An axis has few ticks, at round times", arguments: [0, 9, 75, 300, 4000, 90_000, 3_000_000])
    func axis(_ seconds: Int) {
        let axis = TimeAxis(until: .seconds(seconds))
        #expect((2...9).contains(axis.ticks.count))
        #expect(axis.end > .seconds(seconds) && axis.ticks.allSatisfy { $0 <= axis.end })
    }
}

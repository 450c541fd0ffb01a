import CorbelAPI
import HTML
import Reports
import ResourceClient
import Testing
import WebUI

@testable import Console

@Suite("The fleet's index and page")
struct FleetTests {
    private static let now = Timestamp(seconds: 1_800_000_000)

    private func index(_ objects: [any Resource]) -> FleetIndex {
        let index = FleetIndex()
        for kind in FleetIndex.kinds { index.replace(kind, with: []) }
        for object in objects { index.apply(Unstructured(json: object.json), isDeleted: false) }
        return index
    }

    private func row(_ objects: any Resource...) throws -> ClusterRow {
        try #require(index(objects).clusters(in: ["default"]).first)
    }

    private func lost(_ name: String, for duration: Duration = .zero) -> EdgeHost {
        var host = Samples.host(name, of: "site")
        host.set(Condition(.reachable, .isFalse, reason: .heartbeatMissing), now: Self.now - duration)
        return host
    }

    @Test("A cluster's row follows its hosts and its update, in whatever order they are reported")
    func joinsRows() throws {
        let cluster = Samples.cluster("site", ["owner": "Site", "members": ["a"]])
        for stale in [try row(cluster, lost("a")), try row(lost("a"), cluster)] {
            #expect(stale.status.label == "Needs attention" && stale.status.detail.contains("no heartbeat from a"))
        }
        #expect(try row(cluster, lost("a"), Samples.host("a", of: "site")).status.label == "Healthy")

        let changed = Samples.cluster("site", ["latestRevision": "site-1-2-abc"])
        var update = Samples.update()
        #expect(try row(changed, update).status.label == "Pending approval")
        #expect(try row(update, changed).pendingUpdate?.name == update.name)
        update.json["spec", "aborted"] = true
        update.json["status", "phase"] = "Aborted"
        for discarded in [try row(changed, Samples.update(), update), try row(changed)] {
            #expect(discarded.status.label == "Out of sync" && discarded.pendingUpdate == nil)
        }
        // Reverting a change that never started gives the same revision under another name.
        let same = Samples.cluster("site", ["currentRevision": "site-1-1-abc", "latestRevision": "site-1-3-abc"])
        #expect(try row(same).status.label == "Healthy")
    }

    @Test("Rows stay in the order of their names through insertions, replacements and removals")
    func keepsRowsSorted() {
        var rows = SortedRows<Int>()
        for (name, row) in [("c", 1), ("a", 2), ("d", 3), ("b", 4), ("c", 5), ("a", nil), ("x", nil)] {
            rows[name] = row
        }
        #expect(rows.names == ["b", "c", "d"] && rows.rows == [4, 5, 3])
        #expect(rows["c"] == 5 && rows["a"] == nil)
    }

    @Test("A user's write is listed at once, and older events of the watch do not undo it")
    func anticipatesWrites() async throws {
        let (console, index) = (try await TestConsole(), index([]))
        let client = IndexingClient(base: console.client, index: index)
        var states: [EdgeHost.State] { index.hosts(in: ["default"]).map(\.state) }
        let created = Unstructured(try await client.create(Samples.host("a", isApproved: false), by: "test"))
        #expect(states == [.unapproved])
        let approved = try await client.amend(created.key, by: "test") { _ in ["spec": ["approved": true]] }
        index.apply(created, isDeleted: false)
        #expect(states == [.unregistered])

        var dryRun = WriteOptions(fieldManager: "test")
        dryRun.isDryRun = true
        _ = try await client.create(Unstructured(Samples.host("b")), dryRun)
        try await client.delete(created.key)
        index.apply(approved, isDeleted: false)
        #expect(states.isEmpty)

        // The response to a write may arrive after the watch has reported the deletion.
        var deleted = approved
        deleted.resourceVersion = "1000"
        index.apply(deleted, isDeleted: true)
        index.anticipate(approved.key, is: approved, at: approved.resourceVersion)
        #expect(states.isEmpty)
    }

    @Test("A new list removes the rows whose deletion the watch has missed")
    func replacesRows() {
        let index = index([Samples.host("b"), Samples.host("gone"), Samples.cluster("site")])
        index.replace(EdgeHost.groupKind, with: [Unstructured(Samples.host("b")), Unstructured(Samples.host("a"))])
        #expect(index.hosts(in: ["default"]).map(\.name) == ["a", "b"] && index.clusters(in: ["default"]).count == 1)
    }

    @Test("The squares of a cluster show no unreachable host as ready")
    func squaresMatchReadyHosts() throws {
        var cluster = Samples.cluster("site", ["members": ["a", "b", "c"], "readyHosts": 1])
        cluster.json["spec", "pools"] = [["name": "cp", "role": "control-plane", "hosts": ["a", "b", "c"]]]
        #expect(HostSquares(try row(cluster, lost("c"))).tones == [.success, .warning, .neutral])
        // The cluster has not noticed the outage yet.
        cluster.json["status", "readyHosts"] = 3
        #expect(HostSquares(try row(cluster, lost("c"))).tones == [.success, .success, .neutral])
    }

    @Test("An unreachable site is neither healthy nor failed, and shows the age of its last report")
    func showsUnreachableSite() throws {
        var cluster = Samples.cluster("site", ["owner": "Site", "members": ["a"]])
        cluster.json["status", "health"] = ["level": "Unknown", "reasons": [["reason": "SiteUnreachable"]]]
        let rows = [try row(cluster, lost("a", for: .seconds(7200)))]
        let table = FleetTable(clusters: rows, query: PageQuery(path: "/"), showsProjects: false, now: Self.now)
        let text = table.html.markup
        #expect(text.contains("badge neutral") && text.contains("The site has been unreachable for 120m"))
        #expect(!text.contains("success\"") && !text.contains("danger\""))
    }

    @Test("Of the problems of a degraded cluster, its row names the lost host")
    func prefersUnreachableHostFinding() throws {
        let reasons: JSONValue = [
            ["level": "Yellow", "reason": "DatastoreMemberUnhealthy", "message": "the etcd member of a is unhealthy"],
            ["level": "Yellow", "reason": "HostUnreachable", "message": "a is unreachable"],
        ]
        let status = try row(Samples.cluster("site", ["health": ["level": "Yellow", "reasons": reasons]])).status
        #expect(status.label == "Degraded" && status.detail == "a is unreachable")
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
            (["phase": "Deleting"], false, "Deleting"), ([:], false, "Pending approval"),
            (waiting, true, "Updating"), (["phase": "Updating"], true, "Updating"),
            (["phase": "Updating", "waits": [["reason": "DowntimeNotApproved"]]], true, "Action required"),
            (["phase": "Updating", "health": ["level": "Red"]], true, "Unhealthy"),
            (["latestRevision": "r1", "health": ["level": "Yellow"]], true, "Degraded"),
            (["latestRevision": "r1", "health": busy], true, "Degraded"),
            (["latestRevision": "r1", "health": ["level": "Unknown"]], true, "Unknown"),
            (["latestRevision": "r1", "readyHosts": 0], true, "Reconciling"),
            (["phase": "Provisioning", "waits": [["reason": "HostNotApproved"]]], true, "Action required"),
            (["waits": [["reason": "Restored"]]], false, "Unknown"),
            (["phase": "Updating", "waits": [["reason": "Halted"]]], true, "Needs attention"),
            (
                [
                    "phase": "Updating", "waits": [["reason": "Halted"]],
                    "conditions": [["type": "UpToDate", "status": "False", "reason": "PendingApproval"]],
                ], false, "Pending approval"
            ),
            (["conditions": outsideWindow], true, "Outside window"),
            (["phase": "Updating", "conditions": outsideWindow], true, "Outside window"),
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

    private func fleet() async throws -> TestConsole {
        let console = try await TestConsole(authorizer: ProjectViewers())
        var labelled = Samples.cluster("a-healthy", ["kubernetesVersion": "v1.9.0"])
        labelled.labels = ["region": "North"]
        try await console.put(labelled)
        try await console.put(Samples.cluster("b-updating", ["phase": "Updating", "kubernetesVersion": "v1.33.6"]))
        try await console.put(
            Samples.cluster("c-pending", ["latestRevision": "c-pending-1-2-abc", "kubernetesVersion": "v1.10.0"]))
        try await console.put(
            Samples.cluster("d-red", ["health": ["level": "Red"], "latestRevision": "d-red-1-2-abc"]))
        for cluster in ["c-pending", "d-red"] { try await console.put(Samples.update(of: cluster)) }
        return console
    }

    private func initials(_ reply: Reply) -> String {
        reply.main.matches(of: /href="\/clusters\/[a-z]+\/([a-z])/).map { String($0.1) }.joined()
    }

    @Test(
        "The address selects and sorts the clusters, by default the most urgent first",
        arguments: [
            ("", "dcba"), ("sort=name", "abcd"), ("sort=-kubernetes", "bcad"), ("search=PEND", "c"),
            ("search=region%3Dnorth", "a"), ("search=west", ""), ("health=healthy", "cba"), ("version=1.33.6", "b"),
            ("update=approval", "dc"), ("update=approval&health=failing", "d"),
        ])
    func filtersAndSorts(_ query: String, _ expected: String) async throws {
        let reply = await (try fleet()).get("/?" + query)
        #expect(initials(reply) == expected)
        #expect(reply.main.contains("No cluster matches</h2>") == expected.isEmpty)
    }

    @Test("Each count is that of the list to which it links")
    func countsMatchLists() async throws {
        let console = try await fleet()
        let page = await console.get("/?update=approval").main
        let bars = page.matches(of: /<li[^>]*><a href="([^"]*)"><span>.*?<strong>(\d+)<\/strong>/)
        #expect(bars.count == 5)
        for bar in bars {
            let listed = initials(await console.get(String(bar.1).replacing("&amp;", with: "&")))
            #expect(String(listed.count) == String(bar.2), "\(bar.1)")
        }
    }

    @Test("Users see only the projects in which they may list clusters, and no button that they may not use")
    func enforcesRoles() async throws {
        let console = try await fleet()
        var other = Samples.cluster("e-other")
        other.namespace = "other"
        _ = try await console.client.create(Namespace(name: "other"), by: "test")
        try await console.put(other)
        let (all, own) = (await console.get("/"), await console.get("/", as: TestConsole.viewer))
        #expect(initials(all) == "dcbae" && all.main.contains(ConsolePath.newCluster))
        #expect(initials(own) == "dcba" && !own.main.contains(ConsolePath.newCluster))
        #expect(initials(await console.get("/?project=other", as: TestConsole.viewer)).isEmpty)
    }

    @Test("The first steps are ticked as they are done, and a host that waits for approval is counted")
    func guidesFirstVisit() async throws {
        let console = try await TestConsole()
        func states() async -> [String] {
            await console.get("/").main.matches(of: /<li class="(done|current|upcoming)"/).map { String($0.1) }
        }
        try await console.put(Samples.host("new", isApproved: false))
        #expect(await states() == ["current", "upcoming", "upcoming"])
        #expect(await console.get("/").main.contains("Hosts to approve</span><span class=\"stat-value\">1<"))
        try await console.put(Samples.host("a"))
        #expect(await states() == ["done", "current", "upcoming"])
        try await console.put(Samples.cluster("site"))
        #expect(await states().isEmpty)
    }

    @Test("Text from a site or from the address is escaped")
    func escapesText() async throws {
        let console = try await TestConsole()
        let script = "<script>x</script>"
        let health: JSONValue = ["level": "Red", "reasons": [["message": .string(script)]]]
        try await console.put(Samples.cluster("site", ["health": health, "kubernetesVersion": .string(script)]))
        for url in ["/", "/?search=\(script)", "/?health=\(script)"] {
            let text = await console.get(url).main
            #expect(!text.contains("<script>") && text.contains("&lt;script&gt;"), "\(url)")
        }
    }
}

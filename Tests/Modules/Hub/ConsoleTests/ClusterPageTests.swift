import APIServer
import CorbelAPI
import HTML
import ResourceClient
import Testing
import WebUI

@testable import Console

@Suite("The tabs of a cluster")
struct ClusterPageTests {
    private static let now = Timestamp(seconds: 1_800_000_000)

    private func overview(_ status: JSONValue, hosts: [EdgeHost] = [], updates: [ClusterUpdate] = []) -> String {
        var cluster = Samples.cluster("site", status)
        cluster.json["spec", "pools"] = [["name": "cp", "role": "control-plane", "hosts": ["a", "b"]]]
        let details = ClusterDetails(object: cluster, hosts: hosts, updates: updates, now: Self.now)
        return ClusterOverview(cluster: details).page.content.markup
    }

    /// Returns the text of the markup from `start` up to the next `end`.
    private func text(of markup: String, from start: String, to end: String) -> String {
        let rest = markup.firstRange(of: start).map { markup[$0.upperBound...] } ?? ""
        let part = rest[..<(rest.firstRange(of: end)?.lowerBound ?? rest.endIndex)]
        return part.replacing(/<[^>]*>/, with: " ").split(separator: " ").joined(separator: " ")
    }

    @Test("Each check shows its own result, findings and age; that of an unreachable site is not current")
    func showsChecks() {
        let since = JSONValue.string((Self.now - .seconds(300)).rfc3339)
        let report: JSONValue = [
            "level": "Yellow",
            "reasons": [["level": "Yellow", "reason": "CrashLoopBackOff", "message": "web crashes"]],
        ]
        var status: JSONValue = ["owner": "Site", "health": report]
        status["healthChecks"] = [
            ["name": "PodStatus", "level": "Yellow", "since": since], ["name": "Datastore", "level": "Green"],
        ]
        let current = overview(status)
        #expect(
            text(of: current, from: "Pod status", to: "</tr>").hasSuffix("Degraded 5m ago Current"))
        #expect(text(of: current, from: "Problems", to: "</table>").contains("CrashLoopBackOff Web crashes"))
        #expect(text(of: current, from: "etcd health", to: "</tr>").hasSuffix("Healthy – Current"))
        #expect(text(of: current, from: "Profile drift", to: "</tr>").hasSuffix("Unknown – None yet"))

        status["health"] = [
            "level": "Unknown", "reasons": [["reason": "SiteUnreachable"]], "reported": report,
            "lastHeartbeatTime": .string((Self.now - .seconds(7200)).rfc3339),
        ]
        let old = overview(status)
        #expect(text(of: old, from: "etcd health", to: "</tr>").hasSuffix("Was healthy – 120m ago"))
        #expect(!old.contains("badge success") && old.contains("Web crashes"))
    }

    @Test("A host shows its readiness, both slots, its etcd member and its load")
    func showsHosts() {
        let slots: JSONValue = [
            "booted": "B", "committed": "A", "a": ["version": "1.0", "state": "Complete"], "b": ["version": "1.1"],
        ]
        let members: JSONValue = [
            ["name": "a", "ready": false, "slots": slots, "datastore": "Unhealthy"],
            ["name": "b", "ready": true, "datastore": "Voter", "resources": ["disk": 80]],
        ]
        let markup = overview(
            ["members": ["a", "b"], "memberDetails": members, "datastoreLeader": "b"],
            hosts: [Samples.host("a", of: "site"), Samples.host("b", of: "site")])
        #expect(
            text(of: markup, from: "id=\"host-a\">", to: "</li>")
                == "a Not ready Control plane etcd unhealthy Slot A, inactive 1.0 Slot B, on trial 1.1")
        #expect(
            text(of: markup, from: "id=\"host-b\">", to: "</li>") == "b In use Control plane etcd leader Disk 80–90 %")
        #expect(markup.contains("1 of 2 etcd members are healthy"))
    }

    @Test("dqlite's members count whether they vote or not")
    func countsMembersWithoutVote() {
        let members: JSONValue = [
            ["name": "a", "datastore": "Voter", "datastoreRole": "Voter"],
            ["name": "b", "datastore": "Learner", "datastoreRole": "Spare"],
        ]
        let markup = overview(
            ["members": ["a", "b"], "memberDetails": members],
            hosts: [Samples.host("a", of: "site"), Samples.host("b", of: "site")])
        #expect(markup.contains("2 of 2 dqlite members are healthy") && markup.contains("dqlite spare"))
    }

    @Test("The overview shows once why an update has halted, and what to do next")
    func showsHaltReasonOnce() {
        let reason = "a rolled back to what it ran before"
        let waits: JSONValue = [["reason": "Halted", "message": .string(reason)]]
        var update = Samples.update()
        update.json["spec", "approval"] = ["approved": true, "revision": .string(update.toRevision)]
        update.json["status"] = ["phase": "Halted", "waits": waits]
        update.set(Condition(.halted, .isTrue, reason: "HostReverted", message: reason), now: Self.now)
        let health: JSONValue = ["level": "Yellow", "reasons": [["level": "Yellow", "message": .string(reason)]]]
        let markup = overview(["health": health, "waits": waits], updates: [update])
        #expect(markup.ranges(of: reason).count == 1)
        #expect(markup.contains("Open the update") && !markup.contains("Waiting because"))
    }

    @Test(
        "A wait names its object, unless its message does",
        arguments: [("host-1 is being reset", false), ("host-10 is being reset", true)])
    func waitNamesItsObject(_ message: String, _ isAdded: Bool) {
        let wait = RecordedWait(json: ["message": .string(message), "on": "HostMachine.x-k8s.io default/host-1"])
        let markup = WaitList(waits: [wait], now: Self.now).section.markup
        #expect(markup.contains("(HostMachine default/host-1)") == isAdded)
    }

    @Test(
        "Every tab is served, and offers a viewer no changes",
        arguments: ["", "/pools", "/layers", "/variables", "/events", "/updates", "/backups"])
    func hidesActionsFromViewers(_ tab: String) async throws {
        let console = try await TestConsole(authorizer: ProjectViewers())
        try await console.put(Samples.cluster("site", ["owner": "Site"]))
        let path = "/clusters/default/site"
        let (admin, viewer) = (await console.get(path + tab), await console.get(path + tab, as: TestConsole.viewer))
        #expect(admin.status == 200 && admin.text.contains("\(path)/delete") && admin.text.contains("/kubeconfig"))
        #expect(viewer.status == 200)
        for action in ["/delete", "/kubeconfig", "/edit", "/pools/cp/", "/pools/new"] {
            #expect(!viewer.text.contains(action), "\(action)")
        }
    }

    @Test("The deletion of a cluster does not promise to keep the data of virtual machines")
    func warnsOfDeletedMachines() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.cluster("site", ["instances": [["host": "site-a", "name": "vm"]]]))
        let text = await console.get("/clusters/default/site/delete").text
        #expect(text.contains("virtual machines are deleted") && !text.contains("stays on"))
    }

    @Test("A cluster is deleted only after its name is typed")
    func deletesAfterConfirmation() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.cluster("site"))
        let (path, key) = ("/clusters/default/site/delete", EdgeCluster.key(namespace: "default", name: "site"))
        #expect(await console.get(path).text.contains("become free for other clusters: site-a."))
        #expect(await console.post(path, ["confirmation": "other"]).status == 422)
        #expect(await console.get("/clusters/default/site").status == 200)
        #expect(await console.post(path, ["confirmation": "site"]).location == "/")
        await #expect(throws: StatusError.self) { try await console.client.get(key) }
    }

    @Test("A provider's pool shows only the machines that it is scaled to")
    func omitsUnrequestedMachines() throws {
        var cluster = Samples.cluster("site")
        cluster.pools = [HostPool(json: ["name": "w", "minReplicas": 1, "maxReplicas": 4, "machineTemplate": [:]])]
        let group = try #require(HostGroup.all(of: cluster).first)
        #expect(group.hosts == ["site-w-1"])
        #expect(group.summary == "Workers, 1 virtual machine of at most 4")
    }

    @Test("The removal of a pool does not promise to keep the data of virtual machines")
    func warnsOfRemovedMachines() {
        let text: String = EditFlow.removalConsequences(of: HostPool(json: ["machineTemplate": [:]])).joined()
        #expect(text.contains("deleted, with all data") && !text.contains("stays"))
    }
}

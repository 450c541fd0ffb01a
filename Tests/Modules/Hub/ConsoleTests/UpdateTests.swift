import CorbelAPI
import HTML
import Reports
import ResourceClient
import Testing
import WebUI

@testable import Console

@Suite("The page of an update")
struct UpdateTests {
    private static let now = Timestamp(seconds: 1_800_000_000)
    private static let path = "/updates/default/site-1-2-abc"

    private func console(with update: ClusterUpdate) async throws -> TestConsole {
        let console = try await TestConsole(authorizer: ProjectViewers())
        try await console.put(Samples.cluster("site", ["latestRevision": .string(update.toRevision)]))
        try await console.put(update)
        return console
    }

    private func stored(_ console: TestConsole) async throws -> ClusterUpdate {
        ClusterUpdate(try await console.client.get(Samples.update().key))
    }

    private func approved(_ phase: String) -> ClusterUpdate {
        var update = Samples.update()
        update.json["spec", "approval"] = ["approved": true, "revision": .string(update.toRevision)]
        update.json["status", "phase"] = .string(phase)
        return update
    }

    private func content(_ update: ClusterUpdate) -> String {
        UpdatePage(UpdateReview(update: update, mayDecide: true), now: Self.now).content.markup
    }

    @Test("An update shows what it will do, when, and what could go wrong")
    func showsPlanAndForecast() {
        let text = content(Samples.update())
        for part in [
            "This affects 2 hosts in this order: a, b.", "another image is written to the other slot", "2.0.0 → 2.1.0",
            "<del>0</del>", "<ins>1</ins>", "a does not come back", "Halts; API available",
            "It continues when a is back.", "Approve this change", "class=\"expected\"", "down 1m",
            "Forecast: 5m (4m55s to 5m5s), safe.", "this cluster has no history yet",
        ] {
            #expect(text.contains(part), "\(part)")
        }
    }

    @Test("Both sides of a change line up, and the most disruptive change comes first")
    func alignsChanges() {
        let layer = PlanRecord.Layer(json: [
            "changes": [
                ["path": "added", "to": 1], ["path": "retyped", "from": 2, "to": "2"],
                ["path": "manifests/ConfigMap a/b", "from": ["data": ["x": "q"]], "to": ["data": ["x": "r"]]],
                ["path": "kernel", "to": "quiet", "impact": "Reboot"],
            ]
        ])
        let blocks = ChangeBlock.all(of: layer)
        #expect(blocks.map(\.heading.subject) == ["", "", "ConfigMap a/b"])
        #expect(blocks.map(\.current) == ["", "added: (none)\nretyped: 2", "data:\n  x: q"])
        #expect(blocks.map(\.pending) == ["kernel: quiet", "added: 1\nretyped: \"2\"", "data:\n  x: r"])
    }

    @Test("Hosts without any impact do not count as affected")
    func omitsUnaffectedHosts() {
        var update = Samples.update()
        update.plan.json["hosts"] = [["name": "a", "pool": "cp", "role": "control-plane", "impact": "NoOp"]]
        update.plan.json["impact"] = "WorkloadRollout"
        #expect(update.effect.hasPrefix("No hosts are affected. Pods restart"))
    }

    @Test("Text of a plan is escaped")
    func escapesText() {
        let script: JSONValue = "<script>x</script>"
        var update = Samples.update()
        update.plan.json["warnings"] = [["message": script]]
        update.plan.json["layers"] = [["layer": script, "changes": [["path": script, "from": 1, "to": script]]]]
        #expect(!content(update).contains("<script") && content(update).contains("&lt;script&gt;"))
    }

    @Test("The page says once why a rollout has halted, and what ends the halt")
    func showsHaltOnce() {
        let reason = "a rolled back to what it ran before"
        var update = approved("Halted")
        let remedy: JSONValue = "it is retried with `corbel rollout resume`"
        update.json["status", "waits"] = [["reason": "Halted", "message": .string(reason), "unblockedBy": remedy]]
        update.json["status", "conditions"] = [
            ["type": "Halted", "status": "True", "reason": "HostReverted", "message": .string(reason)]
        ]
        #expect(content(update).ranges(of: reason).count == 1)
        #expect(content(update).contains("The halt ends when it is retried with <code>corbel rollout resume</code>."))
    }

    @Test(
        "The buttons are the actions that are possible now, and a viewer has none",
        arguments: [
            ("PendingApproval", "", ["Discard", "Revert", "Approve this change"]),
            ("Progressing", "", ["Pause", "Abort", "Revert"]),
            ("Progressing", "paused", ["Resume", "Abort", "Revert"]),
            ("Halted", "", ["Retry", "Abort", "Revert"]),
            ("Halted", "aborted", ["Revert"]),
            ("Completed", "", ["Revert"]),
        ])
    func offersAvailableActions(_ phase: String, _ field: String, _ expected: [String]) async throws {
        var update = phase == "PendingApproval" ? Samples.update() : approved(phase)
        if !field.isEmpty { update.json["spec", field] = true }
        let console = try await console(with: update)
        func buttons(_ reply: Reply) -> [String] {
            let found = reply.main.matches(of: />(Pause|Resume|Retry|Abort|Discard|Revert|Approve this change)</)
            return found.map { String($0.1) }
        }
        #expect(buttons(await console.get(Self.path)) == expected)
        #expect(buttons(await console.get(Self.path, as: TestConsole.viewer)).isEmpty)
    }

    @Test("An approval covers exactly what was shown, requires a role, and records the user")
    func approvesOnlyShownPlan() async throws {
        let console = try await console(with: Samples.update())
        let old = await console.get(Self.path).hiddenFields
        _ = try await console.client.amend(Samples.update().key, by: "test") { _ in
            ["spec": ["plan": ["impact": "Reboot"]]]
        }
        let late = await console.post(Self.path, old)
        #expect(late.status == 422 && late.text.contains("no longer the one that was shown"))

        let form = late.hiddenFields
        #expect(await console.post(Self.path, form, as: TestConsole.viewer).status == 403)
        let preview = form.merging([FormState.buttonField: FormState.previewButton]) { $1 }
        #expect(await console.post(Self.path, preview).text.contains("approved: true"))
        #expect(try await !stored(console).isApproved)

        #expect(await console.post(Self.path, form).location == Self.path)
        let update = try await stored(console)
        #expect(update.isApproved && update.approval.approver == "ada")
    }

    @Test("Downtime needs an approval of its own")
    func requiresDowntimeApproval() async throws {
        let console = try await console(with: Samples.update(downtime: "the API is unavailable for two minutes"))
        var form = await console.get(Self.path).hiddenFields
        #expect(await console.post(Self.path, form).status == 422)
        form["downtime"] = "yes"
        #expect(await console.post(Self.path, form).status == 303)
    }

    @Test("An urgent update need not wait for its maintenance window")
    func approvesOutsideWindows() async throws {
        var update = approved("PendingApproval")
        update.set(Condition(.approved, .isTrue, reason: .outsideWindow, message: "it opens on Monday"), now: Self.now)
        let console = try await console(with: update)
        let page = await console.get(Self.path)
        #expect(page.text.contains("it opens on Monday") && page.text.contains("Start now"))
        var form = page.hiddenFields
        form["outsideWindows"] = "yes"
        #expect(await console.post(Self.path, form).status == 303)
        #expect(try await stored(console).approval.ignoresWindows)
        #expect(await !console.get(Self.path).text.contains("Start now"))
    }

    @Test("A rollout is paused, resumed and aborted")
    func controlsRollout() async throws {
        let console = try await console(with: approved("Progressing"))
        // There is nothing to resume, and the viewer is refused all the same.
        #expect(await console.post(Self.path + "/resume", as: TestConsole.viewer).status == 403)
        #expect(await console.post(Self.path + "/pause").location == Self.path)
        #expect(try await stored(console).isPaused)
        #expect(await console.post(Self.path + "/resume").location == Self.path)
        #expect(try await !stored(console).isPaused)

        #expect(await console.get(Self.path + "/abort").text.contains("finishes or rolls back"))
        #expect(try await !stored(console).isAborted)
        #expect(await console.post(Self.path + "/abort").location == Self.path)
        #expect(try await stored(console).isAborted)
    }

    @Test("An update that has ended can no longer be changed")
    func refusesEndedUpdate() async throws {
        let console = try await console(with: approved("Completed"))
        #expect(await console.post(Self.path + "/abort").text.contains("can no longer be changed"))
        #expect(try await !stored(console).isAborted)
    }
}

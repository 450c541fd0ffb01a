import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import Console

@Suite("Requests to the console")
struct ConsoleHandlerTests {
    private static let update = "/console/updates/default/site-1-2-abc"
    private static let approve = update + "/approve"

    @Test("A user who is not signed in is redirected to the sign-in page, and then to the requested page")
    func signsInAndRedirects() async throws {
        let console = try await TestConsole()
        let refused = await console.get("/console/hosts", as: .anonymous)
        #expect(refused.status == 303 && refused.fields["location"] == "/console/session?to=/console/hosts")
        let form = await console.get("/console/session?to=/console/hosts", as: .anonymous)
        #expect(form.hiddenFields == ["to": "/console/hosts"])

        let wrong = await console.post("/console/session", ["token": "bad", "to": "/console/hosts"], as: .anonymous)
        #expect(wrong.status == 403 && wrong.fields["set-cookie"] == nil && !wrong.text.contains("\"bad\""))
        let right = await console.post(
            "/console/session", ["token": TestConsole.token, "to": "/console/hosts"], as: .anonymous)
        #expect(right.status == 303 && right.fields["location"] == "/console/hosts")
        let cookie = try #require(right.fields["set-cookie"])
        for part in ["=\(TestConsole.token);", "Secure", "HttpOnly", "SameSite=Lax", "Path=/;", "__Host-"] {
            #expect(cookie.contains(part), "\(part)")
        }
        #expect(SessionCookie.token(in: [String(cookie.prefix { $0 != ";" })], path: "/console/") == TestConsole.token)
        #expect(SessionCookie.token(in: [String(cookie.prefix { $0 != ";" })], path: "/api/v1/secrets") == nil)
    }

    @Test("The sign-in page names a user who is already signed in, so that a link cannot replace the session")
    func namesSignedInUser() async throws {
        let console = try await TestConsole()
        #expect(await console.get("/console/session").text.contains("data-user=\"ada\""))
        #expect(!(await console.get("/console/session", as: .anonymous).text.contains("data-user")))
    }

    @Test(
        "A sign-in leads only to pages of the console",
        arguments: ["https://evil.example/", "//evil.example/console/", "/console/\r\nset-cookie: a=b", "/api/v1", ""])
    func preventsOpenRedirects(_ requested: String) async throws {
        #expect(ConsolePath.destination(requested) == "/console/")
        guard !requested.isEmpty else { return }
        let location = await (try TestConsole()).get(requested, as: .anonymous).fields["location"] ?? ""
        #expect(["/console/", "/console/session"].contains(location))
    }

    @Test("A path with empty parts is invalid", arguments: ["//updates", "/updates//a/b", "/hosts/a/b/"])
    func rejectsEmptyPathComponents(_ path: String) { #expect(ConsolePath.parts(of: "/console" + path) == nil) }

    @Test("An approval covers exactly what was shown, and records the user")
    func approvesOnlyShownPlan() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.update())
        let form = await console.get(Self.update).hiddenFields
        let key = ClusterUpdate.key(namespace: "default", name: "site-1-2-abc")
        _ = try await console.client.amend(key, by: "test") { _ in ["spec": ["plan": ["impact": "Reboot"]]] }

        let late = await console.post(Self.approve, form)
        #expect(late.status == 409 && late.text.contains("no longer the one that was shown"))
        #expect(!ClusterUpdate(json: try await console.client.get(key).json).isApproved)

        let response = await console.post(Self.approve, await console.get(Self.update).hiddenFields)
        #expect(response.status == 303 && response.fields["location"] == Self.update)
        let approved = ClusterUpdate(json: try await console.client.get(key).json)
        #expect(approved.isApproved && approved.json["spec", "approval", "by"] == "ada")
    }

    @Test("Downtime needs an approval of its own")
    func requiresDowntimeApproval() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.update(downtime: "the API is unavailable for two minutes"))
        var form = await console.get(Self.update).hiddenFields
        #expect(await console.post(Self.approve, form).status == 409)
        form["downtime"] = "yes"
        #expect(await console.post(Self.approve, form).status == 303)
    }

    @Test("An urgent update need not wait for its maintenance window")
    func approvesOutsideWindows() async throws {
        let console = try await TestConsole()
        var update = Samples.update()
        update.json["spec", "approval"] = ["approved": true, "revision": .string(update.toRevision)]
        update.set(
            Condition(.approved, .isTrue, reason: .outsideWindow, message: "it opens on Monday"),
            now: Timestamp(seconds: 0))
        try await console.put(update)
        let page = await console.get(Self.update)
        #expect(page.text.contains("it opens on Monday"))
        var form = page.hiddenFields
        form["outsideWindows"] = "yes"
        #expect(await console.post(Self.approve, form).status == 303)
        let stored = try await console.client.find(ClusterUpdate.self, namespace: "default", name: update.name)
        #expect(stored?.approval.ignoresWindows == true)
        #expect(await !console.get(Self.update).text.contains("Start now"))
    }

    @Test("An update can be paused, and an unknown action is not found")
    func pausesUpdate() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.update())
        #expect(await console.post(Self.update + "/pause", [:]).status == 303)
        #expect(
            try await console.client.find(ClusterUpdate.self, namespace: "default", name: "site-1-2-abc")?.isPaused
                == true
        )
        #expect(await console.post(Self.update + "/explode", [:]).status == 404)
        #expect(await console.post("/console/updates/default/none/pause", [:]).status == 404)
        #expect(await console.post("/console//pause", [:]).status == 404)
    }

    @Test("A button that is pressed after the session has ended leads back to its page, and does nothing")
    func ignoresActionAfterSessionEnds() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.update())
        let reply = await console.post(Self.update + "/abort", [:], as: .anonymous)
        #expect(reply.status == 303 && reply.fields["location"] == "/console/session?to=" + Self.update)
        #expect(
            try await console.client.find(ClusterUpdate.self, namespace: "default", name: "site-1-2-abc")?.isAborted
                == false)
    }

    @Test("Cross-origin requests are rejected")
    func rejectsCrossOriginRequests() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.update())
        #expect(await console.post(Self.update + "/abort", [:], isCrossOrigin: true).status == 403)
        #expect(
            try await console.client.find(ClusterUpdate.self, namespace: "default", name: "site-1-2-abc")?.isAborted
                == false)
    }

    @Test("A cluster's pages read the updates of no other cluster")
    func readsOnlyOwnUpdates() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.cluster("site"))
        try await console.put(Samples.host("site-a", of: "site"))
        try await console.put(Samples.update())
        let damaged = #"{"metadata":{"labels":{"\#(WellKnown.clusterName)":"other"},"name":"other-1"},"spec":"#
        _ = try await console.store.put(
            "/default/corbel.dev/clusterupdates/default/other-1", Array(damaged.utf8), expecting: .absent)
        let page = await console.get("/console/clusters/default/site")
        #expect(page.status == 200 && page.text.contains("A change requires approval"))
        #expect(await console.get(Self.update).status == 200)
    }

    @Test("A host is approved with the key that was shown")
    func approvesHostWithShownKey() async throws {
        let console = try await TestConsole()
        try await console.put(Samples.host("new", isApproved: false))
        let form = await console.get("/console/hosts/default/new").hiddenFields
        #expect(await console.post("/console/hosts/default/new/approve", ["key": "ffffffff"]).status == 409)
        #expect(await console.post("/console/hosts/default/new/approve", form).status == 303)
        let host = try await console.client.find(EdgeHost.self, namespace: "default", name: "new")
        #expect(
            host?.isApproved == true && host?.json["spec", "signingRequestDigest"] == form["key"].map { .string($0) })
    }

    @Test("The page of a QR code approves the key of that code, whether or not the hub knows the host")
    func approvesPairingCode() async throws {
        let console = try await TestConsole()
        var known = Samples.host("known", isApproved: false)
        known.inventory.processors = 4
        try await console.put(known)
        let (right, wrong) = (String(repeating: "ab", count: 10), String(repeating: "cd", count: 10))
        #expect(await console.get("/console/hosts/default/known/\(wrong)").text.contains("Another machine"))
        #expect(await console.post("/console/hosts/default/known/\(wrong)/approve", [:]).status == 409)
        for name in ["known", "unknown"] {
            let page = "/console/hosts/default/\(name)/\(right)"
            let text = await console.get(page).text
            #expect(text.contains("\(page)/approve") && text.contains("Processors") == (name == "known"))
            #expect(await console.post(page + "/approve", [:]).fields["location"] == page)
            let host = try #require(try await console.client.find(EdgeHost.self, namespace: "default", name: name))
            #expect(host.isApproved && host.signingRequestDigest?.hasPrefix(right) == true)
            #expect(await console.get(page).text.contains("The host is approved"))
        }
    }

    @Test("Users see and do only what their roles allow")
    func enforcesRoles() async throws {
        let console = try await TestConsole(authorizer: ProjectViewers())
        try await console.put(Samples.cluster("site"))
        try await console.put(Samples.update())
        let viewer = UserInfo(name: "viewer", groups: [UserInfo.authenticatedGroup])
        #expect(await console.get("/console/", as: viewer).text.contains("Which project?"))
        #expect(await console.get("/console/?project=default", as: viewer).text.contains("clusters/default/site"))
        let form = await console.get(Self.update, as: viewer).hiddenFields
        let refused = await console.post(Self.approve, form, as: viewer)
        #expect(refused.status == 403 && refused.text.contains("can give you a role"))
        // The update is not paused, so there is nothing to resume.
        #expect(await console.post(Self.update + "/resume", [:], as: viewer).status == 403)
        #expect(await console.post(Self.update + "/resume", [:]).status == 303)
    }

    @Test("Every page has the security headers, and its assets exist")
    func setsSecurityHeaders() async throws {
        let console = try await TestConsole()
        for path in ["/console/", "/console/session", "/console/none", "/console/assets/console.js"] {
            let reply = await console.get(path)
            #expect(reply.fields["content-security-policy"]?.contains("frame-ancestors 'none'") == true, "\(path)")
            #expect(reply.fields["cache-control"] == "no-store", "\(path)")
        }
        #expect(await console.get("/console/assets/console.css").text.contains(".badge"))
        #expect(await console.get("/console/assets/none").status == 404)
    }

    @Test("However many pages are requested, only a few are rendered at a time", .timeLimit(.minutes(1)))
    func limitsConcurrentRendering() async throws {
        let lists = SlowLists()
        let console = try await TestConsole(authorizer: lists)
        await withTaskGroup(of: Int.self) { group in
            for _ in 0..<8 { group.addTask { await console.get("/console/").status } }
            for _ in 0..<2 {
                for _ in 0..<1000 { await Task.yield() }
                #expect(await lists.clock.waitForSleepers(4))
                lists.clock.pass(.seconds(1))
            }
            for await status in group { #expect(status == 200) }
        }
    }

    @Test("A browser at the root address is redirected to the console, and a program is not")
    func redirectsBrowsersFromRoot() async throws {
        let console = try await TestConsole()
        let handler = ConsoleRedirectHandler(console.api)
        let browser = APIRequest(method: "GET", path: "/", accept: "text/html,*/*", user: TestConsole.admin)
        #expect(Reply(await handler.handle(browser)).fields["location"] == "/console/")
        let program = APIRequest(method: "GET", path: "/", accept: "application/json", user: TestConsole.admin)
        #expect(Reply(await handler.handle(program)).fields["location"] == nil)
    }
}

/// Lets all users read the objects of one project, and masters do everything.
private struct ProjectViewers: Authorizer {
    func allows(_ attributes: RequestAttributes) async -> Bool {
        let isRead = ["get", "list", "watch"].contains(attributes.verb) && attributes.namespace == "default"
        return isRead || attributes.user.groups.contains(UserInfo.mastersGroup)
    }

    func maySee(_: Unstructured, user _: UserInfo) async -> Bool { true }
}

/// Allows everything, but takes a second for a list of clusters.
private struct SlowLists: Authorizer {
    let clock = ManualClock()

    func allows(_ attributes: RequestAttributes) async -> Bool {
        let isSlow = attributes.verb == "list" && attributes.resource == EdgeCluster.definition.groupResource
        do {
            if isSlow { try await clock.sleep(for: .seconds(1)) }
            return true
        } catch {
            return false
        }
    }

    func maySee(_: Unstructured, user _: UserInfo) async -> Bool { true }
}

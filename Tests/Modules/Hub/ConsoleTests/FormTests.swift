import CorbelAPI
import HTML
import ResourceClient
import Testing
import WebUI

@testable import Console

@Suite("Forms")
struct FormTests {
    private static let path = "/hosts/default/edge"
    private static let key = EdgeHost.key(namespace: "default", name: "edge")

    private static let labels = Route.form("/hosts/:project/:name") { context in
        let (form, host) = (context.form, try await context.read(EdgeHost.self))
        return BasicPage("Labels", section: .hosts) {
            form.render(submit: "Save", editing: host) {
                form.text("site", "Site", value: host.label("site") ?? "", path: "metadata.labels")
                form.textArea("notes", "Notes")
                form.text("secret", "Password", kind: .password)
            }
        }
    } submit: { context in
        let site = try context.form.required("site")
        let write = try context.form.edit(try await context.read(EdgeHost.self)) { $0.labels["site"] = site }
        return Submission([write], then: .redirect("/hosts"))
    }

    /// Returns a console with a host, and the hidden fields of that host's form.
    private func openForm() async throws -> (TestConsole, [String: String]) {
        let console = try await TestConsole(routes: [Self.labels])
        try await console.put(EdgeHost(namespace: "default", name: "edge"))
        return (console, await console.get(Self.path).hiddenFields)
    }

    private func site(_ console: TestConsole) async throws -> String? {
        try await console.client.get(Self.key).label("site")
    }

    @Test("After an error of the form or of the API, all but passwords is kept", arguments: ["", "no <b>label"])
    func keepsTypedText(_ value: String) async throws {
        let (console, hidden) = try await openForm()
        let typed = ["site": value, "notes": "one\r\n</textarea>", "secret": "hunter2"]
        let reply = await console.post(Self.path, hidden.merging(typed) { $1 })
        #expect(reply.status == 422 && reply.main.contains(#"aria-describedby="field-site-notes" aria-invalid="true""#))
        #expect(reply.main.contains("value=\"\(HTML(text: value).markup)\"") && !reply.text.contains("hunter2"))
        #expect(reply.main.contains(">\none\n&lt;/textarea&gt;</textarea>"))
    }

    @Test("Show YAML shows the object and writes nothing")
    func showsYAML() async throws {
        let (console, hidden) = try await openForm()
        let reply = await console.post(Self.path, hidden.merging(["site": "oslo", "_button": "show-yaml"]) { $1 })
        #expect(reply.status == 200 && reply.main.contains("site: oslo") && !reply.main.contains("resourceVersion"))
        #expect(try await site(console) == nil)
    }

    @Test("Neither the YAML nor a form shows the data of a Secret")
    func hidesSecrets() {
        var secret = Secret(namespace: "default", name: "login")
        secret.json["data"] = ["password": "aHVudGVyMg=="]
        secret.json["stringData"] = ["token": "aHVudGVyMg=="]
        let writes: [Write] = [.apply(secret), .patch(secret.key, secret.json)]
        for text in writes.map(\.yaml) + [EditConflict.base(of: secret)] {
            #expect(text.contains("password") && !text.contains("aHVudGVyMg"))
        }
    }

    @Test("A conflict shows the other change and keeps the form, which can then be submitted")
    func resolvesConflict() async throws {
        let (console, hidden) = try await openForm()
        _ = try await console.client.amend(Self.key, by: "test") { _ in ["metadata": ["labels": ["rack": "r42"]]] }
        let conflict = await console.post(Self.path, hidden.merging(["site": "oslo"]) { $1 })
        #expect(conflict.status == 409 && conflict.main.contains(#"value="oslo""#))
        #expect(conflict.main.split(separator: "Somebody else").last?.contains("r42") == true)
        #expect(try await site(console) == nil)

        #expect(await console.post(Self.path, conflict.hiddenFields.merging(["site": "oslo"]) { $1 }).status == 303)
        #expect(try await console.client.get(Self.key).labels == ["rack": "r42", "site": "oslo"])
    }

    @Test("A change of the status is no conflict")
    func ignoresStatus() async throws {
        let (console, hidden) = try await openForm()
        var host = EdgeHost(try await console.client.get(Self.key))
        host.inventory.processors = 4
        _ = try await console.client.updateStatus(host, by: "test")
        #expect(await console.post(Self.path, hidden.merging(["site": "oslo"]) { $1 }).status == 303)
        #expect(try await site(console) == "oslo")
    }
}

import CorbelAPI
import HTML
import Operations
import Planning
import Reports
import ResourceClient
import WebUI

/// Registration by ID: approves a machine by its name and its pairing code, or announces it by its name alone.
enum HostIDForm {
    static func page(_ context: PageContext) async throws -> any Page {
        let (project, form) = (try context.registrationProject(), context.form)
        let fields = [
            form.text(
                "name", "Host name", hint: "On the machine's screen. By default, `host-` and its serial number.",
                placeholder: "host-5cg1234xyz", path: "metadata.name", isRequired: true),
            form.text(
                "code", "Pairing code",
                hint: "Below the name. It approves that machine, and no other. If you do not have it yet, leave it "
                    + "out: the machine then waits for your approval when it connects.",
                placeholder: "3f5a-91c2-07be-44d1-a8e0", path: "spec.signingRequestDigest"),
        ]
        let note = "A machine without a token asks for the project in its user data, or else for `default`."
        return RegistrationPage.form("Register a host by its ID", in: project) {
            form.render(submit: "Register", cancel: ConsolePath.registration(in: project)) {
                HTML.card("Machine", subtitle: note) { HTML(fields) }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let (project, name) = (try context.registrationProject(), try context.form.required("name"))
        let (key, path) = (EdgeHost.key(namespace: project, name: name), ConsolePath.host(project, name))
        if let problem = ObjectName.problem(ofOwner: name) { try FormError.require(none: [problem]) }
        guard !context.form["code"].isEmpty else {
            let host = EdgeHost(namespace: project, name: name)
            return Submission([.create(host)], then: .redirect(path, notice: "The hub expects \(name)."))
        }
        let approval: HostApproval
        do {
            approval = try HostApproval(code: context.form["code"])
        } catch {
            throw FormError("\(error.message); \(error.hint).", field: "code")
        }
        return Submission([.display(try approval.newHost(key))]) { _ in
            _ = try await context.client.approveHost(key, approval, by: PageContext.fieldManager)
            return .redirect(path, notice: "\(name) is approved.")
        }
    }
}

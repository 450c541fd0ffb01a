import Accounts
import CorbelAPI
import HTML
import WebUI

/// The receivers of alerts and update events, with the state of their deliveries.
enum ReceiverPages {
    static let path = Section.alerts.path + "/receivers"
    private static let parent = PageLink("Receivers", path)
    private static let credentialKeys = ["username", "password", "token", "path"]

    static let routes: [Route] = [
        .page(path, list), .form(path + "/new", page: creationForm, submit: create),
        .form(path + "/:project/:name", page: editForm, submit: save),
        .action(path + "/:project/:name/test", test),
        .form(path + "/:project/:name/delete", page: confirmDeletion, submit: delete),
    ]

    private static func link(_ receiver: AlertReceiver) -> String {
        path + ConsolePath.of([receiver.namespace, receiver.name])
    }

    // MARK: The list

    private static func list(_ context: PageContext) async throws -> any Page {
        let writable = await context.projects(allowing: "create", AlertReceiver.self)
        var rows: [[HTML]] = []
        for project in context.selectedProjects {
            let receivers = try await context.list(AlertReceiver.self, in: project)
            rows += receivers.map { row($0, isWritable: writable.contains(project), now: context.now) }
        }
        let empty = HTML.emptyState("No receivers", "Add a webhook, a mail server or an Alertmanager.", icon: .flag)
        let subtitle = "A receiver gets the alerts and update events of its project's clusters."
        var page = BasicPage("Alerts", section: .alerts, subtitle: subtitle, tabs: AlertPages.tabs) {
            rows.isEmpty ? empty : HTML.table(["Name", "Project", "Status", "Last delivery", ""], rows)
        }
        if !writable.isEmpty { page.actions = .creationButton("Add receiver", in: path) }
        page.isLive = true
        return page
    }

    private static func row(_ receiver: AlertReceiver, isWritable: Bool, now: Timestamp) -> [HTML] {
        let buttons = HTML.row {
            HTML.button("Send a test", post: link(receiver) + "/test", style: .small)
            HTML.button("Edit", link: link(receiver), style: .small)
        }
        return [
            HTML([HTML(text: receiver.name), .detail("\(receiver.channel.rawValue): \(receiver.url)")]),
            HTML([HTML(text: TenantName.shortName(receiver.namespace)), .detail(receiver.clusterSelector)]),
            status(of: receiver),
            .moment(receiver.lastDeliveryTime, now: now), isWritable ? buttons : HTML(),
        ]
    }

    private static func status(of receiver: AlertReceiver) -> HTML {
        if receiver.awaitsTest { return .badge("Testing", .progress) }
        guard let ready = receiver.condition(.ready), receiver.observedGeneration == receiver.generation else {
            return .badge("Not tried yet", .neutral)
        }
        if ready.status == .isTrue { return .badge("Delivered", .success) }
        let pending = receiver.pendingCount == 0 ? "" : " (\(receiver.pendingCount) pending)"
        return HTML([.badge("Failed", .danger), .detail(ready.message + pending)])
    }

    private static func test(_ context: PageContext) async throws -> Outcome {
        let receiver = try await context.read(AlertReceiver.self)
        let patch = AlertReceiver.mergePatch { $0.testRequest = context.now.rfc3339Micro }
        _ = try await Write.patch(receiver.key, patch).perform(with: context.client)
        return .redirect(path, notice: "The hub sends a test to \(receiver.name).")
    }

    // MARK: Adding and editing

    private static func creationForm(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let projects = await context.projects(allowing: "create", AlertReceiver.self)
        let choices = Choice.projects(projects)
        let identity = HTML([
            form.select("project", "Project", choices, value: context.project ?? "", path: "metadata.namespace"),
            form.text("name", "Name", path: "metadata.name", isRequired: true),
        ])
        return BasicPage("Add receiver", section: .alerts, breadcrumbs: [parent]) {
            form.render(submit: "Add receiver", cancel: path) { fields(of: AlertReceiver(name: ""), identity, form) }
        }
    }

    private static func editForm(_ context: PageContext) async throws -> any Page {
        let (receiver, form) = (try await context.read(AlertReceiver.self), context.form)
        var page = BasicPage(receiver.name, section: .alerts, breadcrumbs: [parent]) {
            form.render(submit: "Save", cancel: path, editing: receiver) { fields(of: receiver, HTML(), form) }
        }
        page.actions = .button("Delete", link: link(receiver) + "/delete", style: .danger, icon: .trash)
        return page
    }

    private static func fields(of receiver: AlertReceiver, _ identity: HTML, _ form: FormState) -> HTML {
        let topics = AlertReceiver.Topic.allCases
        let selection = HTML([
            form.text(
                "selector", "Clusters", value: receiver.clusterSelector,
                hint: "A label selector, such as `region=north`. If empty, all.", path: "spec.clusterSelector"),
            form.checkboxes(
                "topics", "Topics", topics.map { Choice($0.rawValue) },
                values: (receiver.topics.isEmpty ? topics : receiver.topics).map(\.rawValue)),
        ])
        let credentials = HTML([
            form.text("username", "User name"),
            form.text("password", "Password", kind: .password, autocomplete: "new-password"),
            form.text("token", "Bearer token", kind: .password, autocomplete: "new-password"),
            form.text("path", "Secret path", kind: .password, hint: "Appended to the URL of a webhook."),
            receiver.secretName == nil ? HTML() : form.checkbox("anonymous", "Connect without credentials"),
        ])
        let stored = receiver.secretName.map {
            "Leave them empty to keep those in the Secret `\($0)`. To change one, enter all of them again."
        }
        return HTML([
            HTML.card("Receiver") { HTML([identity, destination(of: receiver, form)]) },
            HTML.card("What it gets") { selection },
            HTML.card("Credentials", subtitle: stored ?? "Only if the receiver requires them.") { credentials },
        ])
    }

    private static func destination(of receiver: AlertReceiver, _ form: FormState) -> HTML {
        let channels = AlertReceiver.Channel.allCases.map { Choice($0.rawValue) }
        return HTML([
            form.select("type", "Type", channels, value: receiver.channel.rawValue, path: "spec.type"),
            form.text(
                "url", "URL", value: receiver.url,
                hint: "Such as `https://hooks.example.com/corbel`, or `smtp://mail.example.com:587` for e-mail.",
                path: "spec.url", isRequired: true),
            form.text("from", "Sender", value: receiver.sender ?? "", hint: "Only for e-mail.", path: "spec.from"),
            form.text(
                "recipients", "Recipients", value: receiver.recipients.joined(separator: ", "),
                hint: "Only for e-mail.", path: "spec.to"),
            form.caBundleField(receiver.caBundle),
        ])
    }

    private static func create(_ context: PageContext) async throws -> Submission {
        let form = context.form
        var receiver = AlertReceiver(namespace: try form.required("project"), name: try form.required("name"))
        let secret = try fill(&receiver, from: form)
        return submission(.create(receiver), secret, of: receiver)
    }

    private static func save(_ context: PageContext) async throws -> Submission {
        let receiver = try await context.read(AlertReceiver.self)
        var secret: Secret?
        let write = try context.form.edit(receiver) { secret = try fill(&$0, from: context.form) }
        return submission(write, secret, of: receiver)
    }

    /// - Returns: The Secret with new credentials; `nil` if there are none.
    private static func fill(_ receiver: inout AlertReceiver, from form: FormState) throws -> Secret? {
        receiver.channel = AlertReceiver.Channel(rawValue: form["type"]) ?? .webhook
        receiver.url = form["url"]
        receiver.sender = form.nonEmpty("from")
        receiver.recipients = form.words("recipients")
        receiver.caBundle = form.nonEmpty("caBundle")
        receiver.clusterSelector = form["selector"]
        receiver.topics = form.all("topics").compactMap { AlertReceiver.Topic(rawValue: $0) }
        if receiver.topics.isEmpty { throw FormError("Choose at least one.", field: "topics") }
        if form.isChecked("anonymous") { receiver.secretName = nil }
        var entries: [String: String] = [:]
        for key in credentialKeys { entries[key] = form.nonEmpty(key) }
        guard !entries.isEmpty else { return nil }
        guard !form.isChecked("anonymous") else {
            throw FormError("Leave the credentials empty, or clear this.", field: "anonymous")
        }
        // The entries replace the stored ones, so a new password alone would remove the user's name.
        if entries["password"] != nil, entries["username"] == nil {
            throw FormError("Enter the user name that the password belongs to.", field: "username")
        }
        if entries["token"] != nil, entries["username"] != nil || receiver.channel == .email {
            throw FormError("A token cannot be used for e-mail, or together with a user name.", field: "token")
        }
        if entries["path"] != nil, receiver.channel != .webhook {
            throw FormError("Only a webhook has a secret path.", field: "path")
        }
        let name = receiver.secretName ?? "receiver-\(receiver.name)"
        receiver.secretName = name
        return Secret(namespace: receiver.namespace, name: name, entries: entries)
    }

    /// The receiver is written first, so that no Secret changes for one that is refused.
    private static func submission(_ write: Write, _ secret: Secret?, of receiver: AlertReceiver) -> Submission {
        let further: [Write] = secret.map { [.apply($0)] } ?? []
        return Submission([write] + further, then: .redirect(path, notice: "The receiver \(receiver.name) is saved."))
    }

    // MARK: Deleting

    private static func confirmDeletion(_ context: PageContext) async throws -> any Page {
        let receiver = try await context.read(AlertReceiver.self)
        var consequences = ["It gets no further notifications, and does not learn when firing alerts are resolved."]
        if let secret = receiver.secretName { consequences.append("The Secret `\(secret)` stays.") }
        return RemovalPage(
            title: "Delete the receiver \(receiver.name)", section: .alerts, back: link(receiver),
            consequences: consequences, form: context.form)
    }

    private static func delete(_ context: PageContext) async throws -> Submission {
        let receiver = try await context.read(AlertReceiver.self)
        return Submission([.delete(receiver.key)], then: .redirect(path, notice: "\(receiver.name) is deleted."))
    }
}

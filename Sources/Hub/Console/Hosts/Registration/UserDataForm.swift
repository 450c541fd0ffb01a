import Accounts
import Bundles
import CloudConfig
import ContentStore
import CorbelAPI
import Effects
import HTML
import OCI
import Operations
import PKI
import Reports
import ResourceClient
import WebUI

/// Gives out the settings of a site or a machine: in an installer, or as a small ISO of their own. The hub stores
/// neither the settings nor the ISO.
struct UserDataForm {
    let form: FormState

    static func page(_ context: PageContext) async throws -> any Page {
        let project = try context.registrationProject()
        let html = try await html(context.form, in: project, token: "", context)
        return RegistrationPage.form("Download an ISO", in: project) { html }
    }

    /// Renders the form, which may be part of another page.
    static func html(_ form: FormState, in project: String, token: String, _ context: PageContext) async throws -> HTML
    {
        let (fields, url) = (UserDataForm(form: form), try await media(context).hubURL())
        let (action, back) = (ConsolePath.registration("user-data", in: project), ConsolePath.registration(in: project))
        let installers = try await InstallerList(in: project, context).installers
        let choices = installers.map { Choice($0.name, "The installer \($0.name), with these settings") }
        let alone = Choice("", "Only these settings, as a second ISO beside an installer")
        let kind = form.select("installer", "ISO", choices + [alone], value: installers.first?.name ?? "")
        let offersToken = await context.may("create", RegistrationToken.self, in: project) && token.isEmpty
        let newToken = form.checkbox(
            "newToken", "Create a token for this ISO", isOn: true,
            hint: "Unless you enter a token below. Machines can then register for 30 days, without an approval.")
        return form.render(submit: "Download ISO", cancel: back, action: action) {
            HTML.card("Registration") {
                HTML([kind, offersToken ? newToken : HTML()] + fields.registration(url: url, token: token))
            }
            HTML.card("Network", subtitle: "Only what a machine needs to reach the hub.") { HTML(fields.network) }
            HTML.card("Access and more") { HTML(fields.extras) }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let (project, media) = (try context.registrationProject(), try Self.media(context))
        guard await context.may("create", EdgeHost.self, in: project) else {
            throw StatusError(.forbidden, "you may not add hosts to this project")
        }
        let own = try UserDataForm(form: context.form).document(project: project, ca: media.ca)
        let document = try await addingLogin(of: context.form, to: own, media)
        let checked = HostUserData.check(document)
        try FormError.require(none: checked.problems)
        let registration = try HostUserData(document).registration
        var warnings = checked.warnings + (try await tokenWarnings(registration.token, in: project, context))
        warnings += urlWarnings(registration.hubURL, names: try await media.names())
        if !warnings.isEmpty, !context.form.isChecked("warnings"), !context.form.wantsPreview {
            throw FormError(warnings.map { FormError.Problem(field: "warnings", message: $0) })
        }
        let name = "user-data-\(registration.name ?? TenantName.shortName(project)).iso"
        return Submission([.display(Unstructured(json: document))]) { _ in
            var document = document
            if registration.token == nil, context.form.isChecked("newToken") {
                let secret = RegistrationSecret(from: context.services.random)
                var token = RegistrationToken(namespace: project, name: secret.id)
                (token.secretDigest, token.expires) = (secret.secretDigest, context.now + .seconds(30 * 86_400))
                (token.approves, token.maxUses) = (true, 1000)
                token.hostNames = [registration.name].compactMap(\.self)
                _ = try await context.client.create(token, by: PageContext.fieldManager)
                document["corbel", "hub", "token"] = .string(secret.text)
            }
            if !context.form["installer"].isEmpty { return try await installer(with: document, in: project, context) }
            do {
                return .download(try await media.userDataISO(document), name: name)
            } catch let error as EffectError where error.code == .notFound {
                throw FormError(
                    "The hub cannot write ISOs until its administrator runs `apt-get install xorriso` on its machine. "
                        + "Meanwhile, choose Show YAML, and pass that to `corbel image user-data`.")
            }
        }
    }

    private static func installer(
        with document: JSONValue, in project: String, _ context: PageContext
    ) async throws -> Outcome {
        let keys = try await context.client.imageKeys(of: project)
        guard let installer = try await context.registry.installer(context.form["installer"], of: project),
            installer.isTrusted(by: keys)
        else {
            throw FormError("The project no longer has this installer.", field: "installer")
        }
        let stream = try await installer.stream(
            userData: document, trustedKeys: keys, from: context.registry, project: project)
        let name = "\(installer.name)-\(TenantName.shortName(project)).iso"
        return .download(name: name, length: installer.file.size) { _ in try await stream.nextChunk() ?? [] }
    }

    /// Returns the user data with the administrator of the local UI, if the form names one.
    private static func addingLogin(
        of form: FormState, to document: JSONValue, _ media: HostMedia
    ) async throws -> JSONValue {
        if form["user"].isEmpty, form["password"].isEmpty { return document }
        let (name, password) = (try form.required("user"), form.verbatim("password"))
        if let problem = AccountAPI.problem(ofPassword: password) {
            throw FormError("The password \(problem.detail).", field: "password")
        }
        return LocalLogin.adding(name: name, hash: try await media.hash(password), to: document)
    }

    static func media(_ context: PageContext) throws -> HostMedia {
        guard let media = context.services.media else { throw StatusError.noSuchPage }
        return media
    }

    /// The name in the browser's address bar may be that of a custom certificate, which hosts do not trust.
    private static func urlWarnings(_ url: String?, names: [String]) -> [String] {
        guard let url, let host = ServerURL(root: url)?.host.lowercased() else { return [] }
        let wildcard = "*" + String(host.drop { $0 != "." })
        guard !names.contains(where: { [host, wildcard].contains($0.lowercased()) }) else { return [] }
        return ["`\(host)` is not in the hub's `--tls-san`, so hosts would not trust the hub under that name."]
    }

    /// A bad token would otherwise be noticed only at the site.
    private static func tokenWarnings(
        _ text: String?, in project: String, _ context: PageContext
    ) async throws -> [String] {
        guard let text else { return [] }
        guard let secret = RegistrationSecret(text) else {
            throw FormError("A registration token has the form `abc123.0123456789abcdef`.", field: "token")
        }
        guard await context.may("get", RegistrationToken.self, in: project, name: secret.id) else { return [] }
        guard let token = try await context.find(RegistrationToken.self, in: project, name: secret.id),
            secret.matches(secretDigest: token.secretDigest ?? "")
        else { return ["This project has no such token."] }
        let state = token.state(at: context.now)
        return state == .valid ? [] : ["The token is \(state.rawValue.lowercased())."]
    }
}

// From the fields to the document.
extension UserDataForm {
    /// Returns the user data: that of the fields, with the user's own YAML merged over it. It is not validated.
    func document(project: String, ca: String) throws -> JSONValue {
        guard form["name"].isEmpty || form["prefix"].isEmpty else {
            throw FormError("Give either a name or a prefix.", field: "prefix")
        }
        var corbel: JSONValue = ["project": .string(project)]
        corbel["hub"] = ["url": .string(try form.required("url")), "ca": .string(ca)]
        corbel["hub", "token"] = text("token")
        corbel["name"] = text("name")
        corbel["prefix"] = text("prefix")
        let labels = try LabelLines.labels(in: "labels", of: form)
        if !labels.isEmpty { corbel["labels"] = JSONValue(labels) }
        corbel["site", "proxy", "httpProxy"] = text("proxy")
        corbel["site", "proxy", "noProxy"] = list(form.words("noProxy"))
        corbel["site", "nameservers"] = list(form.words("nameservers"))
        corbel["site", "interfaces"] = try interfaces()
        var document: JSONValue = ["corbel": corbel]
        document["ssh_authorized_keys"] = list(form["keys"].split(separator: "\n").map(String.init))
        return HostUserData.merging(try form.yamlObject("yaml"), over: document)
    }

    private func interfaces() throws -> JSONValue? {
        guard ["interface", "address", "gateway"].contains(where: { !form[$0].isEmpty }) else { return nil }
        var interface: JSONValue = ["name": .string(try form.required("interface"))]
        interface["addresses"] = [.string(try form.required("address"))]
        interface["gateway"] = text("gateway")
        return .array([interface])
    }

    private func text(_ name: String) -> JSONValue? { form[name].isEmpty ? .none : .some(.string(form[name])) }

    private func list(_ values: [String]) -> JSONValue? { values.isEmpty ? .none : .some(JSONValue(values)) }
}

// The fields.
extension UserDataForm {
    private func registration(url: String, token: String) -> [HTML] {
        [
            form.text(
                "url", "Hub", value: url, hint: "As machines reach it: a name or an address in its `--tls-san`.",
                placeholder: "https://hub.example.com:7443", path: "corbel.hub.url", isRequired: true),
            form.text(
                "token", "Registration token", value: token,
                hint: "Anyone who has the ISO can read it. Without one, you approve each machine by its pairing code.",
                path: "corbel.hub.token"),
            form.text(
                "prefix", "Name prefix", hint: "A host's name is this and its serial number.", placeholder: "host",
                path: "corbel.prefix"),
            form.text("name", "Name", hint: "Instead of a prefix, for a single machine.", path: "corbel.name"),
            form.textArea(
                "labels", "Labels", rows: 2, hint: LabelLines.hint + " They apply to hosts that a token creates.",
                placeholder: "region=north", path: "corbel.labels"),
        ]
    }

    private var network: [HTML] {
        let interface = "corbel.site.interfaces[0]"
        return [
            form.text(
                "proxy", "HTTP proxy", hint: "`user:password@` may precede the host, percent-encoded.",
                placeholder: "http://proxy.example.com:3128", path: "corbel.site.proxy.httpProxy"),
            form.text(
                "noProxy", "Reached without the proxy", placeholder: ".example.com", path: "corbel.site.proxy.noProxy"),
            form.text(
                "address", "Static address", hint: "For a single machine. Without it, machines use DHCP.",
                placeholder: "192.0.2.11/24", path: "\(interface).addresses"),
            form.text("interface", "Its interface", placeholder: "eno1", path: "\(interface).name"),
            form.text("gateway", "Its gateway", placeholder: "192.0.2.1", path: "\(interface).gateway"),
            form.text("nameservers", "DNS servers", placeholder: "192.0.2.53", path: "corbel.site.nameservers"),
        ]
    }

    private var extras: [HTML] {
        let hasWarnings = !form.problems(of: "warnings").isEmpty || form.isChecked("warnings")
        return [
            form.text(
                "user", "User of the local UI",
                hint: "An administrator of the page that each host serves on port 5080.",
                path: "users[0].name"),
            form.text("password", "Password of that user", kind: .password, autocomplete: "new-password"),
            form.textArea(
                "keys", "SSH keys for root", rows: 2, hint: "Public keys, one on each line.",
                placeholder: "ssh-ed25519 AAAA…", path: "ssh_authorized_keys"),
            form.textArea(
                "yaml", "Your own user data", rows: 6, hint: "A cloud-config. It is merged over the fields above.",
                placeholder: "install:\n  poweroff: true"),
            hasWarnings ? form.checkbox("warnings", "Download despite these warnings") : HTML(),
        ]
    }
}

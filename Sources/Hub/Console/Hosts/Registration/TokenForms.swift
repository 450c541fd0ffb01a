import CorbelAPI
import Effects
import HTML
import PKI
import WebUI

/// Creates and deletes registration tokens.
enum TokenForms {
    private static let validities = [
        Choice("1", "1 day"), Choice("7", "7 days"), Choice("30", "30 days"), Choice("90", "90 days"),
        Choice("365", "1 year"),
    ]

    static func creationPage(_ context: PageContext) async throws -> any Page {
        let (project, form) = (try context.registrationProject(), context.form)
        let fields = [
            form.select("days", "Valid for", validities, value: "7", hint: "Until the last machine boots at its site."),
            form.text(
                "uses", "Number of hosts", value: "10", kind: .number, hint: "How many can register with it.",
                path: "spec.maxUses", isRequired: true),
            form.text(
                "cluster", "Only for the cluster",
                hint: "Without a cluster or names, a host that a cluster already lists needs your approval.",
                path: "spec.clusterName"),
            form.text("names", "Only for the hosts", hint: "Names, separated by commas.", path: "spec.hostNames"),
            form.checkbox(
                "approves", "Approve hosts automatically", isOn: true,
                hint: "Otherwise each host waits until you have compared its pairing code."),
            form.textArea(
                "labels", "Labels for the hosts", rows: 3, hint: LabelLines.hint, placeholder: "region=north"),
        ]
        return RegistrationPage.form("Create a registration token", in: project) {
            form.render(submit: "Create token", cancel: ConsolePath.registration(in: project)) {
                HTML.card { HTML(fields) }
            }
        }
    }

    static func create(_ context: PageContext) async throws -> Submission {
        let (project, form) = (try context.registrationProject(), context.form)
        guard validities.contains(where: { $0.value == form["days"] }), let days = try form.integer("days") else {
            throw FormError("Choose one of the periods.", field: "days")
        }
        _ = try form.required("uses")
        let secret = RegistrationSecret(from: context.services.random)
        var token = RegistrationToken(namespace: project, name: secret.id)
        token.secretDigest = secret.secretDigest
        token.expires = context.now + .seconds(days * 86_400)
        token.maxUses = try form.integer("uses")
        token.approves = form.isChecked("approves")
        token.clusterName = form["cluster"].isEmpty ? nil : form["cluster"]
        token.hostNames = form["names"].split { $0 == "," || $0.isWhitespace }.map(String.init)
        token.hostLabels = try LabelLines.labels(in: "labels", of: form)
        // The response has the secret: a redirect would need it in a URL or a cookie.
        return Submission([.create(token)]) { _ in .page(try await result(secret, in: project, context)) }
    }

    private static func result(
        _ secret: RegistrationSecret, in project: String, _ context: PageContext
    ) async throws -> any Page {
        let userData = try await UserDataForm.html(FormState(), in: project, token: secret.text, context)
        let ca = try? CertificateInfo(pem: PEM(text: UserDataForm.media(context).ca))
        let note = "It is shown only once. Anyone who has it can register hosts in this project."
        return RegistrationPage.form("The token is created", in: project) {
            HTML.card("Registration token", subtitle: note, tone: .success) { HTML.codeBlock(secret.text) }
            HTML.paragraph("Next, put it into the user data of a site.")
            if let ca {
                HTML.paragraph("Or enter it in a host's local UI, with the CA fingerprint `\(ca.fingerprint)`.")
            }
            userData
        }
    }

    static func deletionPage(_ context: PageContext) async throws -> any Page {
        let token = try await context.read(RegistrationToken.self)
        let effects = [
            "No further host can register with the token. A machine that has it then waits for approval.",
            "Hosts that have registered with it are not affected.",
        ]
        let (title, back) = ("Delete the token \(token.name)", ConsolePath.registration(in: token.namespace))
        return RegistrationPage.form(title, in: token.namespace) {
            context.form.render(submit: "Delete token", style: .danger, cancel: back, showsYAML: false) {
                HTML.consequences(effects)
            }
        }
    }

    static func delete(_ context: PageContext) async throws -> Submission {
        let token = try await context.read(RegistrationToken.self)
        let back = ConsolePath.registration(in: token.namespace)
        return Submission([.delete(token.key)], then: .redirect(back, notice: "The token \(token.name) is deleted."))
    }
}

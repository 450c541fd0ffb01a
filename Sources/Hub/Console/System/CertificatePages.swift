import APIMachinery
import Administration
import CorbelAPI
import HTML
import WebUI

/// The hub's own certificate, and the custom one.
enum CertificatePages {
    private static let path = Section.certificate.path

    static let routes: [Route] = [
        .page(path, show), .form(path + "/set", page: form, submit: set),
        .form(path + "/reset", page: confirmReset, submit: reset),
    ]

    private static let rule =
        "Hosts and kubeconfigs trust only the hub's CA, so the hub always presents its own certificate under the names "
        + "in it. A custom certificate needs another DNS name that leads to the hub, and that is not in `--tls-san`."

    private static func show(_ context: PageContext) async throws -> any Page {
        let certificates = try await context.administration.certificates()
        let reset = HTML.button("Delete", link: path + "/reset", style: .small)
        var page = BasicPage("Certificate", section: .certificate, subtitle: rule) {
            if let custom = certificates.custom {
                HTML.card("Custom certificate", subtitle: "Replace it before it expires.", actions: reset) {
                    facts(custom, now: context.now)
                }
            }
            HTML.card("The hub's own certificate", subtitle: "The hub renews it by itself.") {
                facts(certificates.own, now: context.now)
            }
        }
        let label = certificates.custom == nil ? "Add a certificate" : "Replace the certificate"
        page.actions = .button(label, link: path + "/set", style: .primary, icon: .upload)
        return page
    }

    private static func facts(_ certificate: CertificateSummary, now: Timestamp) -> HTML {
        let status = certificate.status(at: now)
        return HTML.facts {
            HTML.fact("Status") { HTML([status.badge, .detail(status.detail)]) }
            HTML.fact("Presented for") { HTML.tags(certificate.names) }
            HTML.fact("Issuer", certificate.issuer)
            HTML.fact("Expires", certificate.notAfter?.dateAndTime ?? "")
            HTML.fact("SHA-256") { HTML.code(certificate.fingerprint) }
        }
    }

    private static func form(_ context: PageContext) async throws -> any Page {
        let own = try await context.administration.certificates().own
        let form = context.form
        // Like a password, the key is never sent back to the browser.
        var withoutInput = form
        withoutInput.fields = nil
        let fields = HTML([
            form.textArea(
                "chain", "Certificate chain", rows: 10, hint: "The certificate and then its intermediate CAs, as PEM.",
                isRequired: true),
            withoutInput.textArea("key", "Private key", rows: 6, hint: "Unencrypted, as PEM.", isRequired: true),
        ])
        let title = "Set a custom certificate"
        return BasicPage(title, section: .certificate, subtitle: rule) {
            HTML.notice("", title: "These names keep the hub's own certificate") { HTML.tags(own.names) }
            form.render(submit: "Use this certificate", cancel: path, showsYAML: false) { HTML.card { fields } }
        }
    }

    private static func set(_ context: PageContext) async throws -> Submission {
        let (chain, key) = (try context.form.required("chain"), try context.form.required("key"))
        return Submission([]) { _ in
            let custom = try await context.administration.setCertificate(chain: chain + "\n", key: key + "\n").custom
            let names = (custom?.names ?? []).joined(separator: ", ")
            return .redirect(path, notice: "New connections to \(names) get this certificate.")
        }
    }

    private static func confirmReset(_ context: PageContext) async throws -> any Page {
        guard let custom = try await context.administration.certificates().custom else { throw StatusError.noSuchPage }
        let consequences = [
            "Browsers will warn under these names: \(custom.names.joined(separator: ", ")).",
            "Single sign-on with a redirect URL under one of them gets the same warning.",
            "The hub deletes its copy of the private key. Hosts are not affected.",
        ]
        return RemovalPage(
            title: "Delete the custom certificate", section: .certificate, back: path,
            consequences: consequences, form: context.form)
    }

    private static func reset(_ context: PageContext) async throws -> Submission {
        Submission([]) { _ in
            _ = try await context.administration.resetCertificate()
            return .redirect(path, notice: "The hub presents only its own certificate.")
        }
    }
}

extension CertificateSummary {
    /// As in the alert `CorbelCertificateExpiring`.
    private static let warningPeriod = Duration.seconds(14 * 86_400)

    func status(at now: Timestamp) -> DisplayStatus {
        guard let remaining = self.notAfter.map({ $0 - now }), remaining > .zero else {
            return DisplayStatus(.danger, "Expired", detail: "Clients refuse it. Replace it.")
        }
        guard !self.names.isEmpty else {
            return DisplayStatus(.warning, "Unused", detail: "The hub's own certificate has all of its names.")
        }
        let detail = "It expires in \(HumanDuration.text(remaining))."
        return remaining < Self.warningPeriod
            ? DisplayStatus(.warning, "Expiring", detail: detail) : DisplayStatus(.success, "Valid", detail: detail)
    }
}

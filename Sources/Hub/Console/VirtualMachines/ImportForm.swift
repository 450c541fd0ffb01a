import APIMachinery
import CorbelAPI
import HTML
import Reports
import VirtualMachines
import WebUI

/// Begins the import of a guest of VMware.
enum ImportForm {
    private static let sources = [
        Choice(MachineImport.Source.upload.rawValue, "An OVA file on this computer", detail: "You upload it next."),
        Choice(MachineImport.Source.url.rawValue, "An OVA file at a web server", detail: "The site downloads it."),
        Choice(
            MachineImport.Source.vCenter.rawValue, "vCenter (preview)",
            detail: "The site copies the disks. Shut the guest down first."),
    ]

    static func page(_ context: PageContext) async throws -> any Page {
        let (frame, form) = (try await WorkloadFrame(context), context.form)
        guard try await ImportPage.converterImage(at: frame.site) != nil else {
            let content = HTML.emptyState("virt-v2v is not installed", ImportPage.noConverter, icon: .host)
            return frame.page("Import from VMware", content: content)
        }
        let options = try await MachineOptions(at: frame.site)
        let html = form.render(
            submit: "Continue", cancel: ConsolePath.virtualMachines(of: frame.cluster), showsYAML: false
        ) {
            HTML.card("Machine") {
                form.machineNameFields
                form.radios("source", "Import from", sources, value: MachineImport.Source.upload.rawValue)
            }
            HTML.card("OVA file", subtitle: "The site keeps it until the import is finished.") {
                HTML.fieldRow {
                    form.text("size", "Space for the file in GiB", value: "50", kind: .number)
                    options.storageField("storage", "Storage class", in: form)
                }
            }
            HTML.card("Web server or vCenter") { serverFields(form) }
        }
        let subtitle = "You choose networks and storage after the guest has been inspected. The source is not changed."
        return frame.page("Import from VMware", subtitle: subtitle, content: html)
    }

    @HTMLBuilder private static func serverFields(_ form: FormState) -> HTML {
        form.text("url", "URL", hint: "Of the OVA file, or `vpx://vcenter.example.com/DATACENTER/CLUSTER/ESXI-HOST`.")
        form.text("guest", "Name in vCenter")
        HTML.fieldRow {
            form.text("user", "User of vCenter", placeholder: "administrator@vsphere.local")
            form.text("password", "Password", kind: .password, autocomplete: "new-password")
        }
        form.textArea("ca", "CA certificate", rows: 3, hint: "As PEM, if no public CA has signed the server's.")
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let (frame, form) = (try await WorkloadFrame(context), context.form)
        guard let source = MachineImport.Source(rawValue: form["source"]) else {
            throw FormError("Choose one.", field: "source")
        }
        let (name, namespace) = try (
            form.objectName("name", limit: MachineImport.nameLimit), form.objectName("namespace")
        )
        let url = try url(in: form, of: source)
        guard form["ca"].isEmpty || form["ca"].contains("-----BEGIN CERTIFICATE-----") else {
            throw FormError("Enter a certificate that starts with -----BEGIN CERTIFICATE-----.", field: "ca")
        }
        let options = try await MachineOptions(at: frame.site)
        let space = source == .vCenter ? nil : try (form.gibibytes("size"), options.storage("storage", in: form))
        guard try await frame.site.find(.virtualMachine, in: namespace, name: name) == nil else {
            throw FormError("\(namespace) has a virtual machine of this name.", field: "name")
        }
        let new = MachineImport(
            machine: name, in: namespace, from: source, guest: form["guest"], hasAuthority: !form["ca"].isEmpty)
        return Submission([]) { _ in
            let subject = try await frame.site.create(new)
            do {
                if let space { try await frame.site.create(subject.archive(gibibytes: space.0, on: space.1)) }
                if source != .upload {
                    let secret = subject.secret(url: url, password: form.verbatim("password"), authority: form["ca"])
                    try await frame.site.create(secret)
                    try await frame.site.create(ImportPage.jobs(for: subject, at: frame.site).inspection(number: 1))
                }
            } catch {
                // Otherwise the name would be taken when the user tries again.
                try? await frame.site.delete(subject, of: .configMap)
                throw error
            }
            return .redirect(ImportPage.path(of: subject, in: frame.cluster))
        }
    }

    /// Returns the URL with the user's name, and refuses the fields that the source does not use.
    private static func url(in form: FormState, of source: MachineImport.Source) throws -> String {
        let ofVCenter = ["guest", "user", "password"]
        let unused = source == .vCenter ? [] : source == .url ? ofVCenter : ofVCenter + ["url", "ca"]
        if let field = unused.first(where: { !form[$0].isEmpty }) {
            throw FormError("Leave this empty, or choose another source.", field: field)
        }
        switch source {
        case .upload: return ""
        case .url:
            guard form["url"].wholeMatch(of: /https?:\/\/[^\/\s"\\]+\/[^\s"\\]+/) != nil else {
                throw FormError("Enter the URL of an OVA file, which starts with https:// or http://.", field: "url")
            }
            return form["url"]
        case .vCenter:
            // Other schemes and parameters of libvirt would run programs, or read the pod's files.
            guard let match = form["url"].wholeMatch(of: /vpx:\/\/([^\/\s@?]+\/[^?]+?)(\?no_verify=1)?/) else {
                throw FormError("Enter `vpx://SERVER/DATACENTER/CLUSTER/ESXI-HOST`, without a user.", field: "url")
            }
            _ = try (form.required("guest"), form.required("password"))
            let user = PercentEncoding.encode(try form.required("user"))
            return "vpx://\(user)@\(match.1.replacing(" ", with: "%20"))\(match.2 ?? "")"
        }
    }
}

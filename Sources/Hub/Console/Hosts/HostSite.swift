import APIMachinery
import CorbelAPI
import HTML
import ResourceClient
import WebUI
import YAML

/// The site properties of a host: their tab, and their editor.
enum HostSite {
    private static let example = """
        nameservers: [192.0.2.53]
        ntpServers: [time.example.com]
        interfaces:
        - {name: eno1, addresses: [192.0.2.11/24], gateway: 192.0.2.1}
        """
    private static let trial =
        "The host tries new properties, and returns to the previous ones unless it reaches the hub within 90 seconds."
    private static let update =
        "The host is a member of a cluster, so a change becomes an update of that cluster, which needs an approval."

    static func page(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let (host, edit) = (frame.host, frame.editButton("Edit", page: "site/edit"))
        let cluster = try await context.cluster(of: host)
        let order = "Each property replaces that of the host's cluster, and that of its own user data."
        return frame.tab {
            result(frame)
            HTML.card("Set for this host", subtitle: order, actions: edit) { properties(host.site) }
            if let cluster {
                HTML.card("Set for the cluster \(cluster.name)") { properties(cluster.siteProperties) }
            }
        }
    }

    static func editor(_ context: PageContext) async throws -> any Page {
        let (frame, form) = (try await HostFrame(context), context.form)
        let text = frame.host.site.isEmpty ? "" : frame.host.site.json.yamlText
        let field = form.textArea(
            "site", "Site properties, as YAML", value: text, rows: 16,
            hint:
                "`proxy`, `caCertificates`, `ntpServers`, `nameservers`, `searchDomains`, `nodeAddresses`, and either "
                + "`interfaces` or `network`, which takes a file of netplan.",
            placeholder: example, path: "spec.site")
        let isMember = frame.host.siteStatus.isMember
        return frame.form("Edit site properties") {
            HTML.notice(isMember ? "\(update) \(trial)" : trial)
            form.render(submit: isMember ? "Save" : "Save and try", cancel: frame.path(of: "site"), editing: frame.host)
            {
                HTML.card { field }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let host = try await context.read(EdgeHost.self)
        let site = try context.form.yamlObject("site")
        // The API would drop them with a warning.
        let unknown = SiteProperties.fieldSchema.prune(site, at: "spec.site").unknownFields
        try FormError.require(none: unknown.map { FieldError(.notSupported, $0.path, "unknown key") })
        let write = try context.form.edit(host) { $0.site = SiteProperties(json: site) }
        let notice =
            host.siteStatus.isMember
            ? "Saved. Approve the update of the host's cluster to apply the properties."
            : "The host gets the properties as soon as it is connected."
        return Submission([write], then: .redirect(ConsolePath.host(host, page: "site"), notice: notice))
    }

    static func retry(_ context: PageContext) async throws -> Outcome {
        let patch = EdgeHost.mergePatch { $0.annotations = [SiteAssignment.retryAnnotation: context.now.rfc3339] }
        let (project, name) = (context.parameter("project"), context.parameter("name"))
        let host = try await context.amend(EdgeHost.self, in: project, name: name) { _ in patch }
        return .redirect(ConsolePath.host(host, page: "site"), notice: "The host tries the properties again.")
    }

    private static func properties(_ site: SiteProperties) -> HTML {
        site.isEmpty
            ? .paragraph("No proxy, CA, DNS, time server or interface is set.") : .codeBlock(site.json.yamlText)
    }

    private static func result(_ frame: HostFrame) -> HTML {
        guard let condition = frame.host.condition(.siteApplied) else { return HTML() }
        if frame.host.siteReport?.local.isEmpty == false, condition.reason == .drifted {
            return .notice(condition.message, .attention, title: "Changed at the site")
        }
        guard condition.status != .isTrue else { return .notice("The host has applied its properties.", .success) }
        guard condition.status == .isFalse else { return .notice(condition.message, .progress, title: "Trying") }
        return .notice(condition.message, .danger, title: "Not applied: \(condition.reason)") {
            if frame.mayChange { HTML.button("Try again", post: frame.path(of: "site/retry"), style: .small) }
        }
    }
}

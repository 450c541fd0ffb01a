import APIMachinery
import CorbelAPI
import HTML
import WebUI

/// The site properties of the host with their sources, the trial of a change, and the clock.
enum NetworkPages {
    private static let path = "/host/network"
    private static let trialNote =
        "The host tries the change, and undoes it unless you confirm it within three minutes. If its address changes, "
        + "sign in at the new one to confirm."

    static let section = LocalSection(
        title: "Network and time", icon: .settings,
        routes: [
            LocalRoute(path: path, needsAdministrator: false, page: overview),
            LocalRoute(path: path + "/trial", page: overview, action: "End a trial", submit: endTrial),
            LocalRoute(path: path + "/revert", page: overview, action: "Revert a setting", submit: revert),
            LocalRoute(path: path + "/clock", page: clockPage, action: "Set the clock", submit: setClock),
            route("interface", InterfaceForm()), route("proxy", ProxyForm()), route("servers", ServerForm()),
        ])

    private static func overview(_ context: LocalContext) async throws -> LocalResponse {
        let network = try await context.host.network()
        let rule = "What you set here applies until you revert it, or until the hub gives that setting a new value."
        let edits = HTML([
            context.administratorButton("Edit DNS and time servers", path + "/servers"),
            context.administratorButton("Edit the proxy and CAs", path + "/proxy"),
        ])
        let add = context.administratorButton("Add a VLAN or bond", path + "/interface")
        return .page("Network and time", subtitle: rule) {
            context.form.summary
            trial(network, context)
            if !network.failure.isEmpty { HTML.notice(network.failure, .warning, title: "The last change was undone") }
            HTML.card("Interfaces", actions: add) { interfaces(network, context) }
            HTML.card("Settings", actions: edits) { settings(network, context) }
            HTML.card("Clock", actions: context.administratorButton("Set the clock", path + "/clock")) {
                HTML.paragraph(context.now.dateAndTime)
            }
        }
    }

    /// Returns the card that confirms a change; nothing if none is on trial.
    static func trial(_ network: LocalNetwork, _ context: LocalContext) -> HTML {
        guard let remaining = network.timeToConfirm, context.account.isAdministrator else { return HTML() }
        return .card("Confirm the change of the network", tone: .attention) {
            HTML.paragraph("It is undone in \(remaining.components.seconds) seconds unless you keep it.")
            HTML.row {
                HTML.button("Keep the change", post: path + "/trial", fields: [("keeps", "yes")], style: .primary)
                HTML.button("Undo it", post: path + "/trial")
            }
        }
    }

    private static func interfaces(_ network: LocalNetwork, _ context: LocalContext) -> HTML {
        let rows = network.interfaces.map { line -> [HTML] in
            let link = PageQuery(path: path + "/interface", [("name", line.name)]).url
            return [
                .code(line.name), line.status.badge, .value(line.status.detail),
                context.administratorButton("Edit", link),
            ]
        }
        return .table(["Name", "Link", "Addresses", ""], rows)
    }

    private static func settings(_ network: LocalNetwork, _ context: LocalContext) -> HTML {
        let site = network.effective
        let proxies = [site.proxy?.httpProxy, site.proxy?.httpsProxy].map(ProxyForm.withoutCredentials)
        let values: [(key: String, title: String, texts: [String])] = [
            (site.has(\.network) ? "network" : "interfaces", "Configured interfaces", site.links.map(\.id)),
            ("nameservers", "DNS servers", site.nameservers), ("searchDomains", "Search domains", site.searchDomains),
            ("ntpServers", "Time servers", site.ntpServers), ("proxy", "Proxy", proxies.filter { !$0.isEmpty }),
            ("caCertificates", "Further CAs", ["\(site.certificates.count)"]),
        ]
        let local = network.assignment.local
        let sources = [("Local UI", local), ("Hub", network.assignment.properties), ("User data", network.own)]
        let rows = values.map { key, title, texts -> [HTML] in
            let source = sources.first { $0.1.json[key] != nil }?.0 ?? "Default"
            let button = HTML.button("Revert", post: path + "/revert", fields: [("key", key)], style: .small)
            let mayRevert = context.account.isAdministrator && local.json[key] != nil
            return [.value(title), .value(texts.joined(separator: ", ")), .value(source), mayRevert ? button : HTML()]
        }
        return .table(["Setting", "Value", "Source", ""], rows)
    }

    private static func route(_ name: String, _ editor: any PropertyForm) -> LocalRoute {
        let page: LocalRoute.Respond = { context in
            let fields = editor.fields(of: try await context.host.network().effective, context)
            return .page(editor.title, subtitle: trialNote) {
                context.form.html(submit: "Try the change", cancel: path) { fields }
            }
        }
        return LocalRoute(
            path: "\(path)/\(name)", page: page, action: editor.title, submit: { try await edit(editor, $0) })
    }

    /// Only the properties that the user has changed become local ones.
    private static func edit(_ editor: any PropertyForm, _ context: LocalContext) async throws -> LocalResponse {
        let network = try await context.host.network()
        var changes = SiteProperties()
        for (key, value) in try editor.properties(replacing: network.effective, context).json.objectValue ?? [:] {
            let empty: JSONValue = value.arrayValue == nil ? .object([:]) : .array([])
            if value != network.effective.json[key] ?? empty { changes.json[key] = value }
        }
        if changes.isEmpty { return .redirect(path, notice: "Nothing has changed.") }
        try FormError.require(none: changes.problems(at: "site", allowsCredentials: true))
        // Without the values, of which one may be the URL of a proxy with its password.
        let oversized = SiteProperties.fieldSchema.validate(changes.json, old: nil, at: "site")
        try FormError.require(none: oversized.map { FieldError($0.reason, $0.field, $0.detail) })
        try await context.host.perform(.tryProperties(changes.laid(over: network.assignment.local)))
        let keys = (changes.json.objectValue ?? [:]).map { $0.key }.sorted().joined(separator: ", ")
        return .redirect(path, notice: "The host tries the new `\(keys)`.")
    }

    private static func revert(_ context: LocalContext) async throws -> LocalResponse {
        let key = context.form["key"]
        var local = try await context.host.network().assignment.local
        guard local.json[key] != nil else { throw FormError("That setting is not from the local UI.") }
        local.json[key] = nil
        try await context.host.perform(.tryProperties(local))
        return .redirect(path, notice: "The host tries to do without the local `\(key)`.")
    }

    private static func endTrial(_ context: LocalContext) async throws -> LocalResponse {
        let keeps = context.form.isChecked("keeps")
        try await context.host.perform(.endTrial(keeps: keeps))
        return .redirect(path, notice: keeps ? "The change is kept." : "The change is being undone.")
    }

    private static func clockPage(_ context: LocalContext) async throws -> LocalResponse {
        let hint =
            "A time server overrides it, and so does the control-plane host with the lowest address. "
            + "With a wrong time, certificates are invalid and Kubernetes stops."
        let field = context.form.text("time", "Time in UTC", value: context.now.rfc3339, hint: hint, isRequired: true)
        return .page("Set the clock") {
            context.form.html(submit: "Set the clock", cancel: path) { HTML.card { field } }
        }
    }

    private static func setClock(_ context: LocalContext) async throws -> LocalResponse {
        guard let time = Timestamp(rfc3339: context.form["time"]) else {
            throw FormError("Enter a time such as `2027-03-01T14:05:00Z`.", field: "time")
        }
        let before = context.now
        try await context.host.perform(.setClock(time))
        return .redirect(path, notice: "The clock is set from \(before.dateAndTime) to \(time.dateAndTime).")
    }
}

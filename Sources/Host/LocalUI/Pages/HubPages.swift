import APIMachinery
import CorbelAPI
import HTML
import PKI
import WebUI

/// The identity of the host, its pairing with a hub, and the check of the way there.
enum HubPages {
    private static let path = "/host/hub"
    private static let example = "https://hub.example.com:7443"

    static let section = LocalSection(
        title: "Hub", icon: .cluster,
        routes: [
            LocalRoute(path: path, needsAdministrator: false, page: overview),
            LocalRoute(path: path + "/qr.svg", needsAdministrator: false, page: qrCode),
            LocalRoute(path: path + "/pair", page: pairingPage, action: "Pair", submit: pair),
            LocalRoute(
                path: path + "/check", page: { await checkPage($0, steps: []) }, action: "Check the connection",
                submit: check),
            LocalRoute(path: path + "/standby", page: standbyPage, action: "Start a standby hub", submit: startStandby),
        ])

    private static func overview(_ context: LocalContext) async throws -> LocalResponse {
        let status = await context.host.status()
        let hasQRCode = await context.host.qrCode(of: qrText(status)) != nil
        let canMove = context.host.localHub == nil && status.host.consumerCluster != nil
        let actions = HTML([
            canMove ? context.administratorButton("Manage locally", path + "/standby", style: .normal) : HTML(),
            context.administratorButton("Check the connection", path + "/check", style: .normal),
            status.canPair ? context.administratorButton("Pair with a hub", path + "/pair", style: .primary) : HTML(),
        ])
        let image = HTML("img", .class("qr-code"), Attribute("src", path + "/qr.svg"), Attribute("alt", qrText(status)))
        return .page("Hub", subtitle: status.hubURL, actions: actions) {
            HTML.card("State") { HTML.lines(status.parts) }
            HTML.card("ID of this host", subtitle: "A user of the hub approves the host by its name and code.") {
                HTML.facts {
                    HTML.fact("Name", status.host.name)
                    HTML.fact("Pairing code", status.pairingCode?.description ?? "")
                }
                if hasQRCode { image } else { HTML.paragraph("For a QR code, the OS image needs `qrencode`.") }
                if let url = status.approvalURL { HTML("p") { HTML.link(url, "Approve it in the console") } }
            }
        }
    }

    private static func qrText(_ status: LocalStatus) -> String {
        status.approvalURL ?? "\(status.host.name) \(status.pairingCode?.description ?? "")"
    }

    private static func qrCode(_ context: LocalContext) async throws -> LocalResponse {
        guard let image = await context.host.qrCode(of: qrText(await context.host.status())) else {
            throw StatusError(.notFound, "The OS image has no `qrencode`.")
        }
        return LocalResponse(body: .file(name: nil, type: "image/svg+xml", content: image))
    }

    private static func urlField(_ form: FormState, _ status: LocalStatus) -> HTML {
        form.text("url", "URL of the hub", value: status.hubURL, placeholder: example, isRequired: true)
    }

    private static func hubURL(in form: FormState) throws -> String {
        let text = form["url"]
        guard let url = ServerURL(root: text), url.isHTTPS, url.credentials == nil else {
            throw FormError("Enter a URL without a path, such as `\(example)`.", field: "url")
        }
        return text.hasSuffix("/") ? String(text.dropLast()) : text
    }

    private static func pairingPage(_ context: LocalContext) async throws -> LocalResponse {
        let (form, status) = (context.form, await context.host.status())
        let fields = [
            urlField(form, status),
            form.text(
                "fingerprint", "CA fingerprint",
                hint: "The hub shows it with each new token. The first \(PairingCode.length) digits are enough.",
                isRequired: true),
            form.text(
                "token", "Registration token", kind: .password, hint: "Without one, the host waits for approval."),
            form.text("project", "Project", value: "default", hint: "A valid token decides instead.", isRequired: true),
            form.text("name", "Name of this host", value: status.host.name, isRequired: true),
        ]
        return .page("Pair with a hub") { form.html(submit: "Pair", cancel: path) { HTML.card { HTML(fields) } } }
    }

    private static func pair(_ context: LocalContext) async throws -> LocalResponse {
        let (form, url) = (context.form, try hubURL(in: context.form))
        guard let fingerprint = PairingCode(form["fingerprint"].filter { $0 != ":" }) else {
            throw FormError("Enter \(PairingCode.length) to 64 hexadecimal digits.", field: "fingerprint")
        }
        if let token = form.nonEmpty("token"), RegistrationSecret(token) == nil {
            throw FormError("This is not a token from `corbel token create` or the console.", field: "token")
        }
        for field in ["project", "name"] {
            try FormError.require(none: Schema.name("").validate(.string(form[field]), old: nil, at: field))
        }
        let pairing = HubPairing(
            url: url, fingerprint: fingerprint, token: form.nonEmpty("token"), project: form["project"],
            hostName: form["name"])
        try await context.host.perform(.pair(pairing))
        return .interruption("Pairing", "The agent restarts and registers with \(url), within a minute.", next: path)
    }

    private static func standbyPage(_ context: LocalContext) async throws -> LocalResponse {
        let effects = [
            "An empty hub runs on this host until it reboots. The data of a hub that the cluster has left is removed.",
            "You get its kubeconfig. The cluster stays at its hub until an administrator of that runs "
                + "`corbel cluster move NAME --to-kubeconfig local.kubeconfig`.",
        ]
        return .page("Manage the cluster locally") {
            context.form.html(submit: "Start a standby hub", cancel: path) { HTML.consequences(effects) }
        }
    }

    private static func startStandby(_ context: LocalContext) async throws -> LocalResponse {
        let text = try await context.host.startStandbyHub(for: context.account.name)
        return .kubeconfig(text, of: "local")
    }

    private static func checkPage(_ context: LocalContext, steps: [LocalStatus.Line]) async -> LocalResponse {
        let field = urlField(context.form, await context.host.status())
        return .page("Check the connection") {
            if !steps.isEmpty { HTML.card("Result") { HTML.lines(steps) } }
            context.form.html(submit: "Check", cancel: path) { HTML.card { field } }
        }
    }

    private static func check(_ context: LocalContext) async throws -> LocalResponse {
        let url = try hubURL(in: context.form)
        let steps = try await context.host.checkConnection(to: url)
        var response = await checkPage(context, steps: steps)
        response.notice = steps.last.map { "\(url): \($0.name): \($0.status.label)" } ?? url
        return response
    }
}

import CorbelAPI
import HTML
import WebUI

/// The hosts of a local hub: linking them, and going on without most of them.
struct LinkPages: Sendable {
    private static let path = "/host/hosts"
    static let linkPath = "/host/hosts/link"
    static let recoveryPath = "/host/hosts/recover"

    let hub: any LocalHubControl

    var section: LocalSection {
        let routes: [LocalRoute] = [
            LocalRoute(path: Self.path, page: list, action: "Get a link code", submit: makeCode),
            LocalRoute(path: Self.linkPath, page: linkPage, action: "Link this host", submit: link),
            LocalRoute(path: Self.recoveryPath, page: recoveryPage, action: "Recover the hub", submit: recover),
        ]
        return LocalSection(title: "Linked hosts", icon: .users, routes: routes)
    }

    private func list(_ context: LocalContext) async throws -> LocalResponse {
        let status = hub.status
        let action: HTML =
            status.isReady
            ? .button("Get a link code", post: Self.path, style: .primary)
            : .button("Link this host", link: Self.linkPath)
        let content: HTML
        do {
            let hosts = try await hub.hosts()
            content = .lines(hosts.map { line(of: $0, hubs: status.hubs) })
        } catch {
            content = .notice("\(error)", .warning)
        }
        return .page("Linked hosts", subtitle: "The console changes pools, and removes hosts.", actions: action) {
            context.form.summary
            HTML.card { content }
        }
    }

    private func line(of host: EdgeHost, hubs: [String]) -> LocalStatus.Line {
        let address: String = host.address ?? "no address"
        var notes = [address, "in \(host.consumerCluster ?? "no cluster")"]
        if hubs.contains(address) { notes.append("runs the hub") }
        var state = DisplayStatus(.warning, host.isRevoked ? "Revoked" : "Unreachable")
        if host.isTrue(.reachable), !host.isRevoked { state = DisplayStatus(.success, "Reachable") }
        state.detail = notes.joined(separator: ", ")
        return LocalStatus.Line(host.name, state)
    }

    private func makeCode(_ context: LocalContext) async throws -> LocalResponse {
        let code = try await hub.makeLinkCode()
        let usage = "In the local UI of the other host, choose Linked hosts, and then Link this host."
        return .code(code, "Link code", usage, next: .button("Done", link: Self.path))
    }

    private func linkPage(_ context: LocalContext) async throws -> LocalResponse {
        let hint = "Get it under Linked hosts, in the local UI of a host that runs the hub."
        let field = context.form.text("code", "Link code", hint: hint, isRequired: true)
        return .page("Link this host") { context.form.html(submit: "Link", cancel: Self.path) { HTML.card { field } } }
    }

    private func link(_ context: LocalContext) async throws -> LocalResponse {
        try await hub.link(code: context.form.required("code"))
        return .redirect(ClusterPages.path, notice: "The host is linked.")
    }

    private func recoveryPage(_ context: LocalContext) async throws -> LocalResponse {
        let (form, name) = (context.form, await context.host.status().host.name)
        let effects = [
            "This host becomes the only one of the hub. The last changes and uploads may be missing.",
            "Install the lost hosts again before they return. Among themselves, they would run a second hub.",
            "Kubernetes stays as it is. Afterwards, restore the cluster in the console.",
        ]
        return .page("Recover the hub", subtitle: "Only if most control-plane hosts are lost for good.") {
            form.html(submit: "Recover", style: .danger, cancel: ClusterPages.path) {
                HTML.consequences(effects) { form.confirmation(of: name) }
            }
        }
    }

    private func recover(_ context: LocalContext) async throws -> LocalResponse {
        try context.form.requireConfirmation(of: await context.host.status().host.name)
        try await hub.recoverHub()
        return .redirect(ClusterPages.path, notice: "The hub restarts on this host alone, within a minute.")
    }
}

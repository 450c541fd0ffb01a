import APIMachinery
import CorbelAPI
import HTML
import HostRegistration
import Reports
import WebUI

/// What all pages of a host share: the host, what the user may do with it, and the header.
struct HostFrame: Sendable {
    let host: EdgeHost
    let now: Timestamp
    let mayChange: Bool
    let mayDelete: Bool
    /// Logs pass through a Secret.
    let mayFetchLogs: Bool
    /// Whether the user may read the journal and the state of services directly.
    let mayDiagnose: Bool
    let mayOpenShell: Bool
    /// The site's requests to take the host down.
    private let disruptions: [DisruptionRequest]
    private let isSiteShutDown: Bool

    /// Reads the host of the route's parameters.
    init(_ context: PageContext) async throws {
        let host = try await context.read(EdgeHost.self)
        let mayChange = await context.may("patch", EdgeHost.self, in: host.namespace, name: host.name)
        let mayReadLogs = await context.may("get", Secret.self, in: host.namespace, name: host.logsKey.name)
        self.host = host
        self.mayChange = mayChange
        now = context.now
        let cluster = try await context.cluster(of: host)
        isSiteShutDown = cluster?.shutdown.map { $0.stage != .starting } ?? false
        disruptions = cluster?.disruptions.filter { $0.host == host.name } ?? []
        mayDelete = await context.may("delete", EdgeHost.self, in: host.namespace, name: host.name)
        mayFetchLogs = mayChange && mayReadLogs
        mayDiagnose = await context.may("get", EdgeHost.self, in: host.namespace, name: host.name, subresource: "log")
        mayOpenShell = await context.may(
            "create", EdgeHost.self, in: host.namespace, name: host.name, subresource: "shell")
    }

    var path: String { ConsolePath.host(host) }

    func path(of page: String) -> String { ConsolePath.host(host, page: page) }

    /// Returns one of the host's tabs.
    func tab(isLive: Bool = true, isInteractive: Bool = false, @HTMLBuilder content: () -> HTML) -> any Page {
        let subtitle = "Project \(TenantName.shortName(host.namespace))"
        var page = BasicPage(host.name, section: .hosts, subtitle: subtitle, tabs: tabs) {
            outageNotice
            for request in disruptions { notice(of: request) }
            powerNotice(.restart, "restart")
            powerNotice(.powerOff, "shutdown")
            resetNotice
            host.holdNotice(now: now)
            content()
        }
        page.status = DisplayStatus(host)
        page.actions = actions
        (page.isLive, page.isInteractive) = (isLive, isInteractive)
        return page
    }

    /// Returns the page of a form about the host.
    func form(_ title: String, @HTMLBuilder content: () -> HTML) -> any Page {
        BasicPage(title, section: .hosts, breadcrumbs: [PageLink(host.name, path)], content: content)
    }

    /// Returns a small button for a card; nothing if the user may not change the host.
    func editButton(_ label: String, page: String) -> HTML {
        mayChange ? .button(label, link: path(of: page), style: .small, icon: .edit) : HTML()
    }

    private var tabs: [PageLink] {
        let others = [
            ("Pods and processes", "usage", true), ("Hardware", "hardware", true), ("History", "history", true),
            ("Site properties", "site", true),
            ("Events", "events", true), ("Services and disk", "diagnosis", mayDiagnose),
            ("Logs", "logs", mayDiagnose || mayFetchLogs), ("Shell", "shell", mayOpenShell),
        ]
        return [PageLink("Overview", path)] + others.filter(\.2).map { PageLink($0.0, path(of: $0.1)) }
    }

    @HTMLBuilder private var actions: HTML {
        if mayChange, host.receivesRequests {
            if host.bootID != nil { HTML.button("Restart", link: path(of: "restart"), icon: .restart) }
            if host.bootID != nil { HTML.button("Shut down", link: path(of: "shutdown")) }
            HTML.button(host.isInMaintenance ? "End maintenance" : "Start maintenance", link: path(of: "maintenance"))
            if host.consumerCluster == nil, host.bootID != nil {
                HTML.button("Reset", link: path(of: "reset"), style: .danger)
            }
        }
        if mayChange, host.bmc != nil { HTML.button("Power", link: path(of: "power")) }
        if mayChange, !host.isRevoked { HTML.button("Revoke", link: path(of: "revoke"), style: .danger) }
        if mayDelete, host.consumerCluster == nil { HTML.button("Delete", link: path(of: "delete"), style: .danger) }
    }

    private var outageNotice: HTML {
        if isSiteShutDown { return .notice("A user has shut down the host's site.") }
        guard host.hasRegistered || host.bootID != nil, let since = host.outageStart,
            !disruptions.contains(where: \.keepsHostOut)
        else { return HTML() }
        return .notice(
            "The host has been unreachable for \(HumanDuration.text(max(now - since, .zero))). Check its power, its "
                + "network and its corbel-agent. The information below is from its last report.")
    }

    private var resetNotice: HTML {
        guard let request = host.request(.reset), !request.hasExpired(at: now), request.response != "" else {
            return HTML()
        }
        if let reason = request.response { return .notice(reason, .warning, title: "The host was not reset") }
        return .notice("This notice goes away when the host is reset.", .progress, title: "A reset is requested")
    }

    private func notice(of request: DisruptionRequest) -> HTML {
        guard request.keepsHostOut else {
            return .notice(request.summary, request.phase == .failed ? .warning : .progress)
        }
        let state = request.reason == .powerOff ? "shut down. It returns when it is switched on" : "can be switched off"
        return .notice("The host is drained, and \(state).", .attention)
    }

    private func powerNotice(_ kind: HostRequest.Kind, _ noun: String) -> HTML {
        guard let request = host.request(kind), request.bootID == host.bootID, !request.hasExpired(at: now),
            request.response != "", !disruptions.contains(where: \.endsBoot)
        else { return HTML() }
        if let reason = request.response { return .notice(reason, .warning, title: "The host rejected the \(noun)") }
        return .notice("This notice goes away when the host is back.", .progress, title: "A \(noun) is requested")
    }
}

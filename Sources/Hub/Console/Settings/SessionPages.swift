import APIServer
import Accounts
import CorbelAPI
import HTML
import WebUI

/// The sessions of the tenant's users.
enum SessionPages {
    private static let tab = SettingsTab.sessions

    static let routes: [Route] = [.page(tab.path, list), .action(tab.path + "/:name/end", end)]

    static let empty = HTML.emptyState("No sessions", "They appear here when users sign in.", icon: .clock)

    private static func list(_ context: PageContext) async throws -> any Page {
        let namespace = context.tenant.systemNamespace
        let user = TableColumn<Session>("User", sortedBy: \.user) { HTML(text: $0.user) }
        let mayEnd = await context.may("delete", Session.self, in: namespace)
        let table = try await context.listing(Session.self, in: namespace).table(
            context.query, search: "Search sessions", text: { "\($0.user) \($0.source)" }, empty: empty,
            columns: [user] + columns(context, from: tab, mayEnd: mayEnd))
        return await context.settingsPage("Ending a session signs its browser or its `corbel login` out.") { table }
    }

    /// - Parameter origin: The tab to return to after a session was ended.
    static func columns(_ context: PageContext, from origin: SettingsTab, mayEnd: Bool) -> [TableColumn<Session>] {
        let current = CredentialID(extra: context.user.extra)
        func button(_ session: Session) -> HTML {
            if current == CredentialID(.session, name: session.name) { return .badge("This session", .success) }
            let path = tab.path(to: session.name, "end")
            return mayEnd ? .button("End", post: path, fields: [("tab", origin.rawValue)], style: .small) : HTML()
        }
        return [
            TableColumn("Client") { HTML([HTML(text: $0.source), .detail(String($0.userAgent.prefix(80)))]) },
            TableColumn("Method") { session in
                let method = session.issuer.isEmpty ? "Password" : "Single sign-on"
                let access = session.isReadOnly ? "Read-only" : "Full access"
                HTML(text: session.cluster.isEmpty ? method : "Kubeconfig of \(session.cluster)")
                if !session.cluster.isEmpty { HTML.detail("\(access), until \(session.expires?.dateAndTime ?? "")") }
            },
            TableColumn("Signed in") { HTML.moment($0.creationTimestamp, now: context.now) },
            TableColumn("Last used") { HTML.moment($0.lastUsed ?? $0.creationTimestamp, now: context.now) },
            TableColumn("", isTrailing: true) { button($0) },
        ]
    }

    private static func end(_ context: PageContext) async throws -> Outcome {
        try await context.accounts(of: context.tenant).endSession(context.parameter("name"))
        return .redirect((SettingsTab(rawValue: context.form["tab"]) ?? tab).path, notice: "The session has ended.")
    }
}

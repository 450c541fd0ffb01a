import CorbelAPI
import HTML
import Reports
import WebUI

/// The registration tokens of a project, newest first.
struct TokenList: Sendable {
    private static let limit = 200

    let mayCreate: Bool
    private let mayDelete: Bool
    private let tokens: [RegistrationToken]
    private let now: Timestamp

    /// Returns `nil` if the user may not list them.
    init?(in project: String, _ context: PageContext) async throws {
        guard await context.may("list", RegistrationToken.self, in: project) else { return nil }
        let now = context.now
        let listed = try await context.list(RegistrationToken.self, in: project, limit: Self.limit)
        self.now = now
        tokens = listed.sorted { $1.creationTimestamp ?? now < $0.creationTimestamp ?? now }
        mayCreate = await context.may("create", RegistrationToken.self, in: project)
        mayDelete = await context.may("delete", RegistrationToken.self, in: project)
    }

    var hasValid: Bool { tokens.contains { $0.state(at: now) == .valid } }

    @HTMLBuilder var table: HTML {
        if tokens.isEmpty {
            HTML.paragraph("There is no token. Create one above, or approve each machine by its pairing code.")
        } else {
            HTML.table(
                ["Token", "State", "Hosts", "Limited to", "Approval", "Expires", "Labels", ""], tokens.map(cells))
        }
        if tokens.count == Self.limit { HTML.detail("There may be more: `corbel token list` shows all.") }
    }

    private func cells(_ token: RegistrationToken) -> [HTML] {
        let state = token.state(at: now)
        let uses = "\(token.uses)" + (token.maxUses.map { " of \($0)" } ?? "")
        let limits = (token.clusterName.map { ["the hosts of \($0)"] } ?? []) + token.hostNames
        let deletion = ConsolePath.of(["registration", "tokens", token.namespace, token.name, "delete"])
        return [
            .code(token.name), .badge(state.rawValue, state == .valid ? .success : .neutral), HTML(text: uses),
            token.isLimited
                ? .tags(limits.count > 5 ? limits.prefix(4) + ["\(limits.count - 4) more"] : limits) : HTML(),
            HTML(text: token.approves ? "Automatic" : "Manual"), HTML(text: token.expires?.dateAndTime ?? ""),
            .tags(LabelLines.lines(of: token.hostLabels)),
            mayDelete ? .button("Delete", link: deletion, style: .small) : HTML(),
        ]
    }
}

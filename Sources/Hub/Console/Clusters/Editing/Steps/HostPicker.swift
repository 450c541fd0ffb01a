import CorbelAPI
import HTML
import WebUI

/// Offers hosts for selection, with a search. It shows a limited number of them, and always those that are selected.
struct HostPicker {
    private static let limit = 50
    private static let searchField = "hosts.search"

    private let form: FormState
    private let candidates: [Choice]
    private let matches: [Choice]

    init(_ candidates: [Choice], _ form: FormState) {
        let search = form[Self.searchField].lowercased()
        self.form = form
        self.candidates = candidates
        matches =
            search.isEmpty ? candidates : candidates.filter { "\($0.label) \($0.detail)".lowercased().contains(search) }
    }

    /// Returns the hosts of a project that are approved, and that no cluster has claimed.
    static func freeHosts(for cluster: EdgeCluster, _ context: PageContext) async throws -> [Choice] {
        // A host is claimed a moment after a pool names it.
        let named = Set(cluster.pools.flatMap { $0.hosts + $0.spares })
        let free = try await context.hosts(in: cluster.namespace).filter { $0.state == .ready }
        return free.filter { !named.contains($0.name) }.map { Choice($0.name, detail: describe($0)) }
    }

    private static func describe(_ host: HostRow) -> String {
        let facts = [host.isReachable == true ? nil : "unreachable", host.address, host.hardware].compactMap(\.self)
        return (facts + LabelLines.lines(of: host.labels)).joined(separator: ", ")
    }

    /// Returns the hosts that match the search, after the selected ones that would otherwise be missing.
    func choices(selected: [String]) -> [Choice] {
        let shown = Array(matches.prefix(Self.limit))
        let missing = selected.filter { name in !name.isEmpty && !shown.contains { $0.value == name } }
        return missing.map { Choice($0) } + shown
    }

    /// Returns a card with the search, and with fields made from ``choices(selected:)``.
    func card(_ title: String, @HTMLBuilder _ fields: () -> HTML) -> HTML {
        let text = "A host is free once it is registered and approved, until a cluster claims it."
        let empty = HTML.emptyState("No free hosts", text, icon: .host) {
            HTML("a", .class("button"), .href(ConsolePath.registration), Attribute("target", "_blank")) { "Add hosts" }
            form.button("Look again", value: EditFlow.stayButton, icon: .restart)
        }
        return HTML.card(title) {
            candidates.isEmpty ? empty : search
            fields()
        }
    }

    private var search: HTML {
        let hint =
            if matches.isEmpty {
                "No host matches."
            } else if matches.count > Self.limit {
                "The first \(Self.limit) of \(matches.count) hosts are shown. A search keeps your selection."
            } else {
                ""
            }
        return HTML("div", .class("field-row host-search")) {
            form.text(Self.searchField, "Search hosts", hint: hint, placeholder: "Name, address or label")
            form.button("Search", value: EditFlow.stayButton, icon: .search)
        }
    }
}

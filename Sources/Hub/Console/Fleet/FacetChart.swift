import HTML
import WebUI

/// A bar for each group of a facet. Each is a link that filters the list by its group, or removes that filter again.
struct FacetChart {
    /// The maximum number of bars. The list's filter offers all groups.
    private static let limit = 6

    let facet: FleetFacet
    let groups: [(group: FleetFacet.Group, count: Int)]
    let query: PageQuery

    var card: HTML {
        let total = groups.reduce(0) { $0 + $1.count }
        // Only versions can be many. The rarest are left out.
        let largest = Set(groups.sorted { $0.count > $1.count }.prefix(Self.limit).map(\.group))
        let shown = groups.filter { facet != .version || largest.contains($0.group) }
        let bars = shown.map { bar($0.group, count: $0.count, of: total) }
        let list = HTML("ul", .class("fleet-bars")) { HTML(bars) }
        let omitted = groups.count - shown.count
        return HTML.card(facet.title) {
            bars.isEmpty ? HTML.muted("No cluster matches.") : list
            if omitted > 0 { HTML.detail("and \(omitted) more, in the filter below") }
        }
    }

    private func bar(_ group: FleetFacet.Group, count: Int, of total: Int) -> HTML {
        let isSelected = query[facet.rawValue] == group.value
        let url = query.setting(facet.rawValue, to: isSelected ? nil : group.value).url
        // One cluster among thousands must still have a visible bar.
        let width = Attribute("width", "\(max(100 * count / total, 2))%")
        let content = HTML([
            HTML("span") { HTML([group.tone.map { HTML.icon($0.icon) } ?? HTML(), HTML(text: group.label)]) },
            HTML("svg", .class("fleet-bar"), Attribute("aria-hidden", "true")) {
                HTML("rect", width, Attribute("height", "100%"))
            },
            HTML("strong") { String(count) },
        ])
        return HTML("li", group.tone.map { Attribute.class($0.rawValue) }) {
            HTML("a", .href(url), isSelected ? Attribute("aria-current", "true") : nil) { content }
        }
    }
}

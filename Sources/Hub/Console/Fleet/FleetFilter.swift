import CorbelAPI
import WebUI

/// The clusters that the search and the filters of an address select, and their number in each group of each facet.
struct FleetFilter: Sendable {
    /// The most urgent first, and otherwise in the given order.
    let clusters: [ClusterRow]
    private let counts: [FleetFacet: [FleetFacet.Group: Int]]

    init(_ all: [ClusterRow], query: PageQuery) {
        let words = query.search.lowercased().split(separator: " ").map(String.init)
        let filters = FleetFacet.allCases.map { (facet: $0, value: query[$0.rawValue]) }
        var selected: [Tone: [ClusterRow]] = [:]
        var counts: [FleetFacet: [FleetFacet.Group: Int]] = [:]
        for cluster in all where words.allSatisfy(cluster.mentions) {
            let groups = filters.map { $0.facet.group(of: cluster) }
            let misses = filters.indices.filter { filters[$0].value != nil && filters[$0].value != groups[$0].value }
            if misses.isEmpty { selected[cluster.status.tone, default: []].append(cluster) }
            // A facet ignores its own filter, so each number is that of the list to which its link leads.
            for index in filters.indices where misses.isEmpty || misses == [index] {
                counts[filters[index].facet, default: [:]][groups[index], default: 0] += 1
            }
        }
        clusters = Tone.allCases.flatMap { selected[$0] ?? [] }
        self.counts = counts
    }

    /// Returns the groups of a facet that have any clusters, in the order of their display.
    func groups(of facet: FleetFacet) -> [(group: FleetFacet.Group, count: Int)] {
        let counts = counts[facet] ?? [:]
        return facet.sorted(counts.keys).map { ($0, counts[$0] ?? 0) }
    }
}

extension ClusterRow {
    /// Returns whether a word in lower case occurs in the name of the cluster, of one of its hosts or profiles, or in
    /// a label, written as `key=value`.
    fileprivate func mentions(_ word: String) -> Bool {
        name.contains(word) || members.contains { $0.contains(word) } || profiles.contains { $0.name.contains(word) }
            || labels.contains { "\($0.key)=\($0.value)".lowercased().contains(word) }
    }
}

public import CorbelAPI

extension FleetRollout {
    /// A wave as the CLI and the console draw it.
    public struct WavePicture: Sendable {
        private static let cellLimit = 40
        private static let order: [State] = [
            .updated, .failed, .unhealthy, .unreachable, .updating, .pending, .blocked, .skipped,
        ]

        /// The position among the waves, from 1.
        public let number: Int
        /// A cell for each cluster. A large wave is scaled to about 40 cells, with at least one for each state in it.
        public let cells: [State]
        /// The same in words, such as `3 updated, 1 failed`.
        public let text: String

        fileprivate init(number: Int, counts: [String: Int]) {
            let parts = Self.order.map { (state: $0, size: min(counts[$0.rawValue] ?? 0, FleetRollout.updateLimit)) }
                .filter { $0.size > 0 }
            let total = max(parts.reduce(0) { $0 + $1.size }, Self.cellLimit)
            self.number = number
            cells = parts.flatMap { [State](repeating: $0.state, count: max($0.size * Self.cellLimit / total, 1)) }
            text = parts.map { "\($0.size) \($0.state.rawValue.lowercased())" }.joined(separator: ", ")
        }
    }

    /// The waves that have clusters.
    public var pictures: [WavePicture] {
        self.waves.enumerated().map { WavePicture(number: $0.offset + 1, counts: $0.element) }
            .filter { !$0.cells.isEmpty }
    }

    /// The progress, such as `3 of 12 clusters are updated`.
    public var progressText: String {
        guard let updates else { return "the clusters are not selected yet" }
        if updates.isEmpty { return "no selected cluster had an update that awaited approval" }
        return "\(count(.updated)) of \(updates.count) clusters are updated"
    }

    /// Returns what a user reviews before a rollout: a line for each distinct change, with its clusters.
    public static func preview(of updates: [ClusterUpdate]) -> [String] {
        Dictionary(grouping: updates) { summary(of: $0.plan) }.sorted { $0.key < $1.key }.map { change, group in
            excerpt(of: group.map { $0.clusterName }) + ": " + change
        }
    }

    /// Returns the first three items, and the number of the others.
    public static func excerpt(of items: [String]) -> String {
        items.prefix(3).joined(separator: ", ") + (items.count > 3 ? " and \(items.count - 3) more" : "")
    }

    private static func summary(of plan: PlanRecord) -> String {
        var parts: [String] = [plan.impact.rawValue]
        for layer in plan.layers {
            let packs = layer.from == layer.to ? "" : " from \(layer.from ?? "nothing") to \(layer.to ?? "nothing")"
            parts.append("layer \(layer.name)\(packs) (changes: \(layer.changes.count))")
        }
        if !plan.settings.isEmpty { parts.append("settings (changes: \(plan.settings.count))") }
        for variable in plan.variables { parts.append("variable \(variable.name)") }
        if plan.downtime != nil { parts.append("causes downtime") }
        return parts.joined(separator: "; ")
    }
}

import CorbelAPI

extension PlanRecord.Layer {
    /// The maximum size in bytes of the changes of all layers in a stored plan.
    static let changesLimit = 300_000
    /// The maximum size in bytes of one side of a change.
    private static let valueLimit = 2000

    /// Returns the layer with long values shortened, and one last change in place of those that do not fit.
    ///
    /// - Parameter limit: The maximum size of the changes in bytes.
    func abridged(to limit: Int) -> PlanRecord.Layer {
        let all = self.changes
        // A list of values is of less use than what happens to hosts and objects.
        let order = all.indices.sorted { (all[$1].impact, $0) < (all[$0].impact, $1) }
        var (shown, remaining): ([Int: PlanRecord.Change], Int) = ([:], limit)
        for index in order {
            var change = all[index]
            (change.from, change.to) = (change.from.map(Self.shortened), change.to.map(Self.shortened))
            remaining -= change.json.encoded.count
            guard remaining >= 0 else { break }
            shown[index] = change
        }
        var changes = all.indices.compactMap { shown[$0] }
        if shown.count < all.count {
            let rule = ImpactRule("omitted", all[order[shown.count]].impact, "changes for which the plan has no room")
            let summary = JSONValue.string("\(all.count - shown.count) more changes")
            changes.append(PlanRecord.Change("…", from: nil, to: summary, rule))
        }
        var abridged = self
        abridged.changes = changes
        return abridged
    }

    private static func shortened(_ value: JSONValue) -> JSONValue {
        let bytes = value.encoded
        guard bytes.count > valueLimit else { return value }
        return .string(String(repairing: bytes.prefix(valueLimit)) + "…")
    }
}

import CorbelAPI

extension PlanRecord.Layer {
    /// The maximum size in bytes of the changes of all layers in a stored plan.
    static let changesLimit = 300_000
    /// The maximum size in bytes of one side of a change that is no object.
    fileprivate static let valueLimit = 2000
    /// The size in bytes below which an object is left out rather than folded further.
    private static let smallestObject = 400

    /// Returns the layer with long values and objects folded, and one last change in place of those that do not fit.
    ///
    /// - Parameter limit: The maximum size of the changes in bytes.
    func abridged(to limit: Int) -> PlanRecord.Layer {
        let all = Self.folded(self.changes, to: limit)
        // A list of values is of less use than what happens to hosts and objects.
        let order = all.indices.sorted { (all[$1].impact, $0) < (all[$0].impact, $1) }
        var (shown, remaining): ([Int: PlanRecord.Change], Int) = ([:], limit)
        for index in order {
            let change = all[index]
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

    /// Folds what an object keeps, and as much of the largest objects as is needed for all changes to fit.
    private static func folded(_ changes: [PlanRecord.Change], to limit: Int) -> [PlanRecord.Change] {
        var changes = changes.map { change in
            var change = change
            if ObjectDiff(change) == nil {
                (change.from, change.to) = (change.from?.shortened, change.to?.shortened)
            } else if let from = change.from, let to = change.to {
                (change.from, change.to) = (from.foldingParts(sharedWith: to), to.foldingParts(sharedWith: from))
            }
            return change
        }
        let sizes = changes.map { $0.json.encoded.count }
        var remaining = limit
        for (position, index) in changes.indices.sorted(by: { (sizes[$0], $0) < (sizes[$1], $1) }).enumerated() {
            let share = max(smallestObject, remaining / (changes.count - position))
            let (whole, isObject) = (changes[index], ObjectDiff(changes[index]) != nil)
            var size = sizes[index]
            for depth in [12, 8, 6, 4, 2, 1] where isObject && size > share {
                changes[index].from = whole.from?.folded(below: depth)
                changes[index].to = whole.to?.folded(below: depth)
                size = changes[index].json.encoded.count
            }
            remaining -= size
        }
        return changes
    }
}

extension JSONValue {
    fileprivate var shortened: JSONValue {
        let (bytes, limit) = (encoded, PlanRecord.Layer.valueLimit)
        guard bytes.count > limit else { return self }
        return .string(String(repairing: (stringValue.map { Array($0.utf8) } ?? bytes).prefix(limit)) + "…")
    }

    /// Returns the tree with a remark in place of each long part that `other` has in the same place.
    fileprivate func foldingParts(sharedWith other: JSONValue?) -> JSONValue {
        if self == other { return encoded.count > 120 ? "(unchanged)" : self }
        switch (self, other) {
        case (.object(let own), .object(let others)?):
            return .object(own.compactMapValues { $1.foldingParts(sharedWith: others[$0]) })
        case (.array(let own), .array(let others)?) where own.count == others.count:
            return .array(zip(own, others).map { $0.foldingParts(sharedWith: $1) })
        default: return self
        }
    }

    /// Returns the tree with long texts shortened, and a remark in place of each object or list below a depth.
    fileprivate func folded(below depth: Int) -> JSONValue {
        switch self {
        case .object(let fields) where depth > 0: .object(fields.compactMapValues { $1.folded(below: depth - 1) })
        case .array(let elements) where depth > 0: .array(elements.map { $0.folded(below: depth - 1) })
        case .object, .array: .string("(\(encoded.count) bytes; `corbel plan --full` shows them)")
        case .null, .bool, .integer, .double, .string: shortened
        }
    }
}

public import CorbelAPI

extension JSONValue {
    /// Merges texts like ``merging(from:to:into:texts:isAtomic:)``; `nil` leaves that to a merge by lines.
    public typealias TextMerge = (_ base: String, _ other: String, _ current: String) -> String?

    /// Repeats in `current` the change that leads from `base` to `other`: a three-way merge. Where both have changed
    /// the same field or the same lines of a text, `current` wins. `nil` stands for an absent field.
    ///
    /// - Parameter isAtomic: Whether a pair of objects from `base` and `other` may be exchanged only as a whole.
    public static func merging(
        from base: JSONValue?, to other: JSONValue?, into current: JSONValue?, texts: TextMerge = { _, _, _ in nil },
        isAtomic: (JSONValue, JSONValue) -> Bool = { _, _ in false }
    ) -> JSONValue? {
        if base == other { return current }
        if base == current { return other }
        if let base, let other, isAtomic(base, other) { return current }
        if let own = current?.objectValue, let new = other?.objectValue {
            var merged: JSONValue = [:]
            for key in Set(own.keys + new.keys) {
                merged[key] = merging(from: base?[key], to: new[key], into: own[key], texts: texts, isAtomic: isAtomic)
            }
            return merged
        }
        if let start = names(in: base), let own = names(in: current), let new = names(in: other) {
            // The order is the current one, unless only the other side has changed it.
            var order = own == start ? new : own
            let rest = own == start ? own : new
            for (index, name) in rest.enumerated() where !order.contains(name) {
                let previous = index == 0 ? nil : order.firstIndex(of: rest[index - 1])
                order.insert(name, at: previous.map { $0 + 1 } ?? 0)
            }
            let merged = order.compactMap { name in
                merging(
                    from: element(name, in: base), to: element(name, in: other), into: element(name, in: current),
                    texts: texts, isAtomic: isAtomic)
            }
            return current == nil && merged.isEmpty ? nil : .array(merged)
        }
        guard let old = (base ?? "").stringValue, let new = (other ?? "").stringValue, let text = current?.stringValue
        else { return current }
        if let merged = texts(old, new, text) { return .string(merged) }
        return .string(mergingLines(from: old.lines, to: new.lines, into: text.lines).joined(separator: "\n"))
    }

    private static func mergingLines(
        from base: [Substring], to other: [Substring], into current: [Substring]
    )
        -> [Substring]
    {
        let own = SequenceDiff(from: base, to: current).runs
        var merged = current
        for change in SequenceDiff(from: base, to: other).runs.filter(\.isChanged).reversed() {
            // Lines that were both added at one place may be the same lines.
            let conflicts = own.contains { $0.isChanged && $0.old.isEmpty && $0.old == change.old }
            let kept = own.first {
                !$0.isChanged && $0.old.lowerBound <= change.old.lowerBound
                    && change.old.upperBound <= $0.old.upperBound
            }
            guard let kept, !conflicts else { continue }
            let start = kept.new.lowerBound + change.old.lowerBound - kept.old.lowerBound
            merged.replaceSubrange(start..<start + change.old.count, with: other[change.new])
        }
        return merged
    }

    /// Returns the names in a list of named objects; `nil` for anything else, or if one is repeated.
    private static func names(in list: JSONValue?) -> [String]? {
        guard let elements = (list ?? []).arrayValue, elements.count <= 256 else { return nil }
        let names = elements.compactMap { $0["name"]?.stringValue }
        return Set(names).count == elements.count ? names : nil
    }

    private static func element(_ name: String, in list: JSONValue?) -> JSONValue? {
        list?.arrayValue?.first { $0["name"]?.stringValue == name }
    }
}

extension String {
    /// Splits at line feeds, also at those after a carriage return.
    fileprivate var lines: [Substring] {
        utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map { Substring($0) }
    }
}

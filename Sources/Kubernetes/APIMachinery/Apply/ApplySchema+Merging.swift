import CorbelAPI

extension ApplySchema {
    /// Returns `live` with the fields of `applied` merged into it.
    func merge(_ applied: JSONValue, into live: JSONValue) -> JSONValue {
        switch (granularity(of: live), granularity(of: applied)) {
        case (.fields(let old), .fields(let new)):
            return .object(
                old.merging(new) { name, old, new in old.map { child(.field(name)).merge(new, into: $0) } ?? new })
        case (.elements(let old), .elements(let new)):
            return .array(mergeLists(new, into: old))
        default: return applied
        }
    }

    private typealias Parts = [(element: PathElement, value: JSONValue)]

    /// Merges both lists. Shared elements take the order of `applied`, and the other elements of `live` stay between
    /// their former neighbours.
    private func mergeLists(_ applied: Parts, into live: Parts) -> [JSONValue] {
        let present = Dictionary(live.map { ($0.element, $0.value) }, uniquingKeysWith: { first, _ in first })
        let wanted = Set(applied.map(\.element))
        var result: [JSONValue] = []
        var next = applied.startIndex
        func appendNextApplied() {
            let (element, value) = applied[next]
            result.append(present[element].map { child(element).merge(value, into: $0) } ?? value)
            next += 1
        }
        for (element, value) in live {
            if !wanted.contains(element) {
                result.append(value)
            } else if next < applied.endIndex, applied[next].element == element {
                appendNextApplied()
            }
        }
        while next < applied.endIndex { appendNextApplied() }
        return result
    }

    /// Returns `value` without the fields of `former`, except those that are in `kept` or have a descendant there.
    ///
    /// An object or list that becomes empty is removed too, unless it is owned itself. The keys of a list element
    /// stay as long as the element does.
    func remove(_ former: FieldSet, keeping kept: FieldSet, from value: JSONValue) -> JSONValue? {
        if kept.isEmpty && former.isMember { return nil }
        switch granularity(of: value) {
        case .leaf: return value
        case .fields(let fields):
            guard !fields.isEmpty else { return value }
            let rest = fields.compactMapValues { name, field in
                guard let part = former.children[.field(name)] else { return field }
                return child(.field(name)).remove(part, keeping: kept[.field(name)], from: field)
            }
            return rest.isEmpty && !kept.isMember ? nil : .object(rest)
        case .elements(let elements):
            guard !elements.isEmpty else { return value }
            let rest = elements.compactMap { element, value -> JSONValue? in
                guard let part = former.children[element] else { return value }
                return child(element).remove(part.withoutKeys(of: element), keeping: kept[element], from: value)
            }
            return rest.isEmpty && !kept.isMember ? nil : .array(rest)
        }
    }
}

extension FieldSet {
    fileprivate func withoutKeys(of element: PathElement) -> FieldSet {
        guard case .key(let key) = element else { return self }
        var result = self
        for name in key.keys { result[.field(name)] = FieldSet() }
        return result
    }
}

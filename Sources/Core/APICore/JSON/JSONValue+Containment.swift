extension JSONValue {
    /// Whether this value has every field of `wanted`. Lists are compared element by element, and objects with a name
    /// are matched by it. Only a list of such objects may have further elements: several clients can contribute to it,
    /// as to the containers of a pod.
    public func contains(_ wanted: JSONValue) -> Bool {
        switch (self, wanted) {
        case (.object, .object(let fields)):
            return fields.allSatisfy { field in
                field.value.isNull || (self[field.key]?.contains(field.value) ?? field.value.isEmptyContainer)
            }
        case (.array(let present), .array(let elements)):
            let isShared = elements.allSatisfy { $0["name"] != nil }
            guard isShared || present.count == elements.count else { return false }
            return elements.enumerated().allSatisfy { index, element in
                let named = present.first { $0["name"] != nil && $0["name"] == element["name"] }
                return (named ?? (index < present.count ? present[index] : nil))?.contains(element) ?? false
            }
        default:
            return self == wanted || (doubleValue != nil && doubleValue == wanted.doubleValue)
        }
    }

    private var isEmptyContainer: Bool { self == [:] || self == .array([]) }
}

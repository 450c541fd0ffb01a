extension JSONValue {
    /// The string fields of an object; fields of other types are omitted.
    public var stringMap: [String: String]? {
        objectValue?.reduce(into: [:]) { map, field in
            if let text = field.value.stringValue { map[field.key] = text }
        }
    }

    /// The strings of an array; elements of other types are omitted.
    public var stringList: [String]? { arrayValue?.compactMap(\.stringValue) }

    /// The objects that a document of manifests stands for, as in kubectl: none if it is empty, the items if it is a
    /// list, and otherwise itself. The items of a list such as `ConfigMapList` need not state their type.
    public var listedObjects: [JSONValue] {
        if isNull { return [] }
        guard let kind = self["kind"]?.stringValue, kind.hasSuffix("List"),
            let items = self["items"]?.arrayValue ?? (self["metadata", "name"] == nil ? [] : nil)
        else { return [self] }
        return items.flatMap { (item: JSONValue) -> [JSONValue] in
            var item = item
            if kind != "List", item.objectValue != nil, item["kind"] == nil {
                item["apiVersion"] = self["apiVersion"]
                item["kind"] = .string(String(kind.dropLast("List".count)))
            }
            return item.listedObjects
        }
    }
}

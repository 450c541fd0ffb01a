/// The enumerations of a schema, to find a value that a later release has written.
///
/// A ``Field`` reads such a value as absent, which would make an unknown owner the hub. So whoever acts on objects from
/// another process checks them first. Reports that are declared extensible have no closed enumerations.
public struct KnownValues: Sendable {
    private let allowed: [String]
    /// The members that contain enumerations. `nil` stands for all elements of a list, or values of a map.
    private let members: [(key: String?, values: KnownValues)]

    /// Returns `nil` if the schema has no enumeration.
    public init?(_ schema: Schema) {
        let named: [(String?, Schema)] = schema.properties.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        let elements: [(String?, Schema)] =
            (schema.items ?? schema.additionalProperties).map { [(nil, $0.schema)] } ?? []
        allowed = schema.allowedValues
        members = (named + elements).compactMap { key, schema in KnownValues(schema).map { (key, $0) } }
        if allowed.isEmpty, members.isEmpty { return nil }
    }

    /// Returns the first unknown value in `json`, with its path and the values that this release knows.
    public func problem(in json: JSONValue) -> FieldError? {
        guard let (path, value, allowed) = firstUnknown(in: json) else { return nil }
        return .notSupported(String(path.trimmingPrefix(".")), .string(value), supported: allowed)
    }

    private func firstUnknown(in json: JSONValue) -> (path: String, value: String, allowed: [String])? {
        if let text = json.stringValue { return allowed.isEmpty || allowed.contains(text) ? nil : ("", text, allowed) }
        for (key, values) in members {
            if let key {
                guard let found = json[key].flatMap(values.firstUnknown) else { continue }
                return (".\(key)\(found.path)", found.value, found.allowed)
            }
            let elements: [JSONValue] = json.arrayValue ?? json.objectValue?.map { $0.value } ?? []
            for (index, element) in elements.enumerated() {
                guard let found = values.firstUnknown(in: element) else { continue }
                let name = json.objectValue.map { $0.map { $0.key }[index] } ?? "\(index)"
                return ("[\(name)]\(found.path)", found.value, found.allowed)
            }
        }
        return nil
    }
}

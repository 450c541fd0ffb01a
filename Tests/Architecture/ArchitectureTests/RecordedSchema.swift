import CorbelAPI

/// What clients and agents rely on in kinds and formats: each field with its constraints, but without its description.
///
/// As text, each line has a path and its attributes, separated by tabs:
///
///     EdgeHost.corbel.dev/v1alpha1 .spec.approved    default=false    type=boolean
struct RecordedSchema: Equatable {
    typealias Attributes = [String: String]

    /// The kinds whose specs agents act on, and the parts of those that only people or the hub read.
    private static let instructions = ["EdgeCluster.", "ClusterRevision.", "ClusterUpdate.", "HostMachine."]
    private static let informational = [" .spec.plan.", " .spec.forecast.", " .spec.revert"]

    private var fields: [String: Attributes] = [:]

    init(_ definitions: [ResourceDefinition], formats: [String: Schema] = [:]) {
        for (name, schema) in formats { add(schema, at: "format/\(name) ", isRequired: false) }
        for kind in definitions {
            let root = "\(kind.kind).\(kind.groupVersion) "
            add(kind.schema, at: root, isRequired: false)
            fields[root]?["resource"] = "\(kind.plural),\(kind.scope.rawValue)"
        }
    }

    init(text: String) {
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            let columns = line.split(separator: "\t")
            let pairs = columns.dropFirst().map { $0.split(separator: "=", maxSplits: 1).map(String.init) }
            fields[String(columns[0])] = Dictionary(uniqueKeysWithValues: pairs.map { ($0[0], $0.last ?? "") })
        }
    }

    var text: String {
        let lines = fields.sorted { $0.key < $1.key }.map { path, attributes in
            ([path] + attributes.map { "\($0.key)=\($0.value)" }.sorted()).joined(separator: "\t") + "\n"
        }
        return "# `make api-schema` writes this file. See CONTRIBUTING.md#changing-the-api.\n" + lines.joined()
    }

    private mutating func add(_ schema: Schema, at path: String, isRequired: Bool) {
        let flags = [
            "required": isRequired, "immutable": schema.isImmutable, "nullable": schema.isNullable,
            "open": schema.preservesUnknownFields,
        ]
        let bounds = [
            "minimum": schema.minimum, "maximum": schema.maximum, "minLength": schema.minLength,
            "maxLength": schema.maxLength, "minItems": schema.minItems, "maxItems": schema.maxItems,
        ]
        var own: Attributes = flags.filter(\.value).mapValues { _ in "true" }
        own.merge(bounds.compactMapValues { $0.map(String.init) }) { $1 }
        own["type"] = schema.type.rawValue
        own["listType"] = schema.listType == .atomic ? nil : "\(schema.listType)"
        own["enum"] = schema.allowedValues.isEmpty ? nil : schema.allowedValues.sorted().joined(separator: ",")
        own["pattern"] = schema.pattern
        own["format"] = schema.format
        own["default"] = schema.defaultValue?.encodedText
        own["needs"] = schema.capability?.rawValue
        fields[path] = own
        for (key, member) in schema.properties {
            add(member, at: "\(path).\(key)", isRequired: schema.required.contains(key))
        }
        if let element = schema.items ?? schema.additionalProperties {
            add(element.schema, at: "\(path).*", isRequired: false)
        }
    }

    /// Returns what would break a client, a stored object or an agent that relies on `earlier`, sorted.
    func incompatibilities(with earlier: RecordedSchema) -> [String] {
        var found: [String] = []
        for (path, old) in earlier.fields {
            guard let new = fields[path] else {
                if fields[Self.parent(of: path)] != nil || path.hasSuffix(" ") { found.append("\(path): was removed") }
                continue
            }
            for key in Set(old.keys).union(new.keys) where !Self.isCompatible(key, from: old[key], to: new[key]) {
                found.append("\(path): \(key) changes from \(old[key] ?? "none") to \(new[key] ?? "none")")
            }
        }
        for (path, new) in fields where earlier.fields[path] == nil && earlier.fields[Self.parent(of: path)] != nil {
            if new["required"] != nil { found.append("\(path): is new, and so cannot be required") }
            guard Self.instructions.contains(where: path.hasPrefix), path.contains(" .spec."),
                !Self.informational.contains(where: path.contains), new["needs"] == nil || new["default"] != nil
            else { continue }
            found.append("\(path): older agents would ignore it; declare it with `.needs`, and without a default")
        }
        return found.sorted()
    }

    private static func parent(of path: String) -> String {
        path.hasSuffix(" ") ? "" : String(path[..<(path.lastIndex(of: ".") ?? path.startIndex)])
    }

    private static func isCompatible(_ attribute: String, from old: String?, to new: String?) -> Bool {
        if old == new { return true }
        switch attribute {
        case "required", "immutable", "pattern", "format", "needs": return new == nil
        case "nullable", "open": return old == nil
        case "enum":
            guard let new else { return true }
            return old.map { Set($0.split(separator: ",")).isSubset(of: new.split(separator: ",")) } ?? false
        case "minimum", "minLength", "minItems":
            return new.flatMap { Int($0) } ?? .min <= old.flatMap { Int($0) } ?? .min
        case "maximum", "maxLength", "maxItems":
            return new.flatMap { Int($0) } ?? .max >= old.flatMap { Int($0) } ?? .max
        default: return false
        }
    }
}

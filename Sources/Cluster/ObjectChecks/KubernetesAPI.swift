import CorbelAPI

/// The built-in kinds that one minor version of Kubernetes serves by default, and their schemas.
///
/// The schemas are those of one release, ``describedMinor``. An older release is assumed to have the same fields.
struct KubernetesAPI {
    /// `{minor, kinds: {apiVersion: {kind: [type, isNamespaced]}}, types: {name: {field: type}}}`.
    ///
    /// A type is the name of one in `types`, a `Schema.ValueType`, `{TYPE` for a map, or `[TYPE` for a list, with
    /// `+FIELD` for each field that identifies its elements. The name of a required field ends in `!`.
    private static let document = (try? JSONValue(parsing: generated)) ?? [:]

    static let describedMinor = document["minor"]?.intValue ?? 0

    /// The kinds that not every supported version serves.
    ///
    /// Source: Kubernetes' release notes, and its "Deprecated API Migration Guide".
    private static let history: [(apiVersion: String, kind: String?, minors: ClosedRange<Int>)] = [
        ("flowcontrol.apiserver.k8s.io/v1beta3", nil, 26...31),
        ("networking.k8s.io/v1", "IPAddress", 33...Int.max), ("networking.k8s.io/v1", "ServiceCIDR", 33...Int.max),
        ("resource.k8s.io/v1", nil, 34...Int.max), ("storage.k8s.io/v1", "VolumeAttributesClass", 34...Int.max),
    ]

    private static let kinds = document["kinds"]?.objectValue ?? [:]
    private static let groups = Set(kinds.keys.map { GroupVersion.group(ofAPIVersion: $0) } + ["extensions"])

    let minor: Int
    /// Whether the API server may serve more than is known: it is newer, or its `--runtime-config` is set.
    private let mayServeMore: Bool
    private var schemas: [String: Schema] = [:]

    init(of revision: ClusterRevision) {
        minor = SemanticVersion(revision.kubernetesVersion, allowingV: true)?.minor ?? Self.describedMinor
        mayServeMore = minor > Self.describedMinor || revision.kubernetesValues.encodedText.contains("runtime-config")
    }

    /// Whether the objects of a built-in kind have a namespace; `nil` for other kinds.
    static func isNamespaced(_ kind: GroupKind) -> Bool? {
        let entries = kinds.filter { GroupVersion.group(ofAPIVersion: $0.key) == kind.group }
        return entries.compactMap { $0.value[kind.kind]?.arrayValue?.last?.boolValue }.first
    }

    /// Returns what is known about the kind of an object; `nil` if it is not in a built-in group.
    mutating func support(for object: Unstructured) -> KindSupport? {
        guard Self.groups.contains(object.groupKind.group) else { return nil }
        guard serves(object.kind, in: object.apiVersion) else {
            if mayServeMore { return .served(nil) }
            let versions = Self.kinds.keys.filter { serves(object.kind, in: $0) }
            let advice = versions.isEmpty ? "" : "; use \(versions.joined(separator: " or "))"
            return .notServed("Kubernetes 1.\(minor) does not serve \(object.kind) in \(object.apiVersion)\(advice)")
        }
        guard let type = Self.kinds[object.apiVersion]?[object.kind]?.arrayValue?.first?.stringValue else {
            return .served(nil)
        }
        return .served(schema(of: type))
    }

    private func serves(_ kind: String, in apiVersion: String) -> Bool {
        if let kinds = Self.kinds[apiVersion], kinds[kind] == nil { return false }
        let entry = Self.history.first { $0.apiVersion == apiVersion && ($0.kind ?? kind) == kind }
        return entry?.minors.contains(minor) ?? (Self.kinds[apiVersion]?[kind] != nil)
    }

    private mutating func schema(of type: String) -> Schema {
        if let known = schemas[type] { return known }
        let schema =
            switch type.first {
            case "{": Schema.map("", of: self.schema(of: String(type.dropFirst())))
            case "[": list(type.dropFirst().split(separator: "+").map(String.init))
            default: Schema.ValueType(rawValue: type).map { Schema($0) } ?? object(named: type)
            }
        schemas[type] = schema.nullable
        return schema.nullable
    }

    /// - Parameter parts: The type of the elements, and their keys.
    private mutating func list(_ parts: [String]) -> Schema {
        var items = schema(of: parts[0])
        let keys = Array(parts.dropFirst())
        // The server defaults the keys before it looks for duplicates.
        for key in keys { items.properties[key]?.defaultValue = .string(key == "protocol" ? "TCP" : "") }
        return .array("", of: items, keys.isEmpty ? .atomic : .map(keys: keys))
    }

    private mutating func object(named name: String) -> Schema {
        var object = Schema(.object)
        object.preservesUnknownFields = minor > Self.describedMinor
        for (key, type) in Self.document["types", name]?.objectValue ?? [:] {
            let field = key.hasSuffix("!") ? String(key.dropLast()) : key
            if field != key { object.required.insert(field) }
            object.properties[field] = schema(of: type.stringValue ?? "any")
        }
        return object
    }
}

/// Whether an API server serves a kind in a version.
enum KindSupport {
    /// With the schema of its objects, if that is known.
    case served(Schema?)
    /// With a message that names the versions to use instead.
    case notServed(String)
}

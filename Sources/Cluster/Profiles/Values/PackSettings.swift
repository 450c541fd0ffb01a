import CorbelAPI

/// The values below `pack` that Corbel itself reads. They have the names and notations of Palette.
struct PackSettings {
    static let installPriority = "spectrocloud.com/install-priority"
    /// The settings that apply to a layer's objects.
    static let objectKeys = ["namespace", "additionalNamespaces", "namespaceLabels", "namespaceAnnotations"]
    /// The lists of container images below `content`.
    static let imageLists = ["images", "excludeImages"]
    private static let imageLimit = 1000
    /// Helm's limit.
    private static let releaseNameLimit = 53

    private let json: JSONValue

    init(values: JSONValue) { json = values["pack"] ?? [:] }

    /// The namespace of the charts' releases, and of objects that name none.
    var namespace: String? { json["namespace"]?.stringValue.flatMap { $0.isEmpty ? nil : $0 } }

    /// Any text or number. The charts generate their passwords and keys again when it changes.
    var generation: String? { json["generation"].flatMap { $0.isNull ? nil : $0.interpolated } }

    /// Whether the layer records the hosts' addresses, as Ceph's monitors do on the hosts' network.
    var pinsAddresses: Bool { json["pinsAddresses"]?.boolValue ?? false }

    /// The namespaces that the layer needs.
    var namespaces: [String] {
        let additional = json["additionalNamespaces"]
        return [namespace].compactMap(\.self) + (additional?.stringList ?? additional?.objectValue?.keys ?? [])
    }

    /// The container images that the layer needs, although its objects do not name them.
    var images: [String] { entries(of: "images").compactMap(\.stringValue) }

    /// The container images that the layer does not need, although its objects or its pack name them.
    var excludedImages: [String] { entries(of: "excludeImages").compactMap(\.stringValue) }

    private func entries(of list: String) -> [JSONValue] {
        (json["content", list]?.arrayValue ?? []).map { $0["image"] ?? $0 }
    }

    private var imageErrors: [FieldError] {
        Self.imageLists.compactMap { list -> FieldError? in
            guard let value = json["content", list], !value.isNull else { return nil }
            let (field, entries) = ("pack.content.\(list)", entries(of: list))
            guard entries.count <= Self.imageLimit else {
                return .forbidden(field, "has \(entries.count) images, but may have at most \(Self.imageLimit)")
            }
            let wrong = value.arrayValue == nil ? value : entries.first { $0.stringValue == nil && !$0.isNull }
            return wrong.map { .invalid(field, $0, "must be a list of entries such as `image: example.com/web:1.0`") }
        }
    }

    /// The labels and annotations of namespaces, by name.
    var namespaceMetadata: JSONObject {
        var metadata: JSONValue = [:]
        for (key, field) in [("namespaceLabels", "labels"), ("namespaceAnnotations", "annotations")] {
            for (name, given) in json[key]?.objectValue ?? [:] {
                if given.objectValue != nil { metadata[name, field] = given }
                for pair in given.stringValue?.split(separator: ",") ?? [] {
                    let label = pair.prefix { $0 != "=" }
                    let value = String(pair.dropFirst(label.count + 1))
                    metadata[name, field, label.filter { !$0.isWhitespace }] = .string(value)
                }
            }
        }
        return metadata.objectValue ?? [:]
    }

    /// The settings that have another type than their readers expect, or a sensitive variable.
    var errors: [FieldError] {
        let types = [
            ("namespace", ["string"]), ("additionalNamespaces", ["object", "array"]), ("namespaceLabels", ["object"]),
            ("namespaceAnnotations", ["object"]), ("releaseNameOverride", ["object", "string"]),
            ("generation", ["string", "integer"]), ("pinsAddresses", ["boolean"]),
        ]
        let typeErrors = types.compactMap { key, allowed -> FieldError? in
            guard let value = json[key], !value.isNull else { return nil }
            guard allowed.contains(value.typeName) else {
                return .invalid("pack.\(key)", value, "must be of type \(allowed.joined(separator: " or "))")
            }
            let isSensitive = !value.paths(where: \.hasPlaceholder).isEmpty
            return isSensitive ? .forbidden("pack.\(key)", "must not contain a sensitive variable") : nil
        }
        guard let pin = json["content", "pinImages"], !pin.isNull, pin.boolValue == nil else {
            return typeErrors + imageErrors
        }
        return typeErrors + imageErrors + [.invalid("pack.content.pinImages", pin, "must be true or false")]
    }

    func releaseName(of chart: String, in pack: String) -> String {
        if let name = json["releaseNameOverride", chart]?.stringValue { return name }
        if let name = json["releaseNameOverride"]?.stringValue, !name.isEmpty { return name }
        let name = (chart == pack ? pack : Pack.objectName(pack, chart)).prefix(Self.releaseNameLimit)
        return String(name.reversed().drop { $0 == "-" || $0 == "." }.reversed())
    }
}

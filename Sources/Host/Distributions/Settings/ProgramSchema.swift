public import CorbelAPI

/// What the programs of one version of Kubernetes accept, as they report it themselves: `Pack.spec.programSchema`.
public struct ProgramSchema: Sendable, Hashable {
    /// By program, the type of each flag as its help names it, such as `duration`. Flags have no leading dashes.
    public var flags: [String: [String: String]] = [:]
    /// By program and flag, the only values that are allowed.
    public var choices: [String: [String: [String]]] = [:]
    /// The feature gates that all programs but kubeadm share, each with the value that it is locked to, or null.
    public var featureGates: JSONObject = [:]
    /// Whether ``featureGates`` has the stable and the deprecated ones too, which no help lists.
    public var hasAllFeatureGates = false
    /// The types of the documents of `cluster.config`, by their keys there.
    ///
    /// A type is `{FIELD: TYPE}` for a structure, `{"*": TYPE}` for a map, `[TYPE]` for a list, or one of `any`,
    /// `bool`, `duration`, `float`, `int32`, `int64`, `string` and `uint32`.
    public var documents: JSONObject = [:]

    public init() {}

    /// Returns `nil` if the text is not JSON.
    public init?(text: String) {
        guard let json = try? JSONValue(parsing: text) else { return nil }
        for (program, types) in json["flags"]?.objectValue ?? [:] { flags[program] = types.stringMap }
        for (program, lists) in json["choices"]?.objectValue ?? [:] {
            for (flag, list) in lists.objectValue ?? [:] { choices[program, default: [:]][flag] = list.stringList }
        }
        featureGates = json["featureGates"]?.objectValue ?? [:]
        hasAllFeatureGates = json["allFeatureGates"] == true
        documents = json["documents"]?.objectValue ?? [:]
    }

    public var text: String {
        var json: JSONValue = [
            "featureGates": .object(featureGates), "allFeatureGates": .bool(hasAllFeatureGates),
            "documents": .object(documents),
        ]
        for (program, types) in flags { json["flags", program] = JSONValue(types) }
        for (program, lists) in choices {
            for (flag, list) in lists { json["choices", program, flag] = JSONValue(list) }
        }
        return json.encodedText
    }
}

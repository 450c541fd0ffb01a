/// One version of a stack of layers from which clusters are built.
///
/// Each version of a profile is a separate object. `spec.profileName` is the name that they share, if it differs from
/// the object's. `values` and `manifests` are YAML texts, kept as written, including comments; macros in them
/// (`{{ .corbel.var.x }}`) are resolved for each cluster.
public struct ClusterProfile: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "ClusterProfile", plural: "clusterprofiles",
        shortNames: ["cp"],
        categories: ["corbel"],
        schema: .object(
            "One version of a stack of layers that clusters are built from.", required: ["spec"],
            ["spec": specSchema, "status": statusSchema]),
        columns: [
            .init("Type", .field(["spec", "type"]), "The type of the profile: infra, add-on or full."),
            .init("Version", .field(["spec", "version"]), "The profile's version."),
            .init("Layers", "integer", .count(["spec", "layers"]), "The number of layers."),
            .init("Variables", "integer", .count(["spec", "variables"]), "The number of variables."),
            .age,
            .init("Description", .field(["spec", "description"]), "What the profile is for.", wide: true),
        ])

    /// The layers that a profile may have.
    public enum ProfileType: String, Sendable, Hashable, CaseIterable {
        /// The operating system, Kubernetes, the network and the storage.
        case infra
        /// Layers on top of them.
        case addOn = "add-on"
        /// Both.
        case full
    }

    public var type: ProfileType? { json["spec", "type"]?.stringValue.flatMap(ProfileType.init) }
    public var version: String { json["spec", "version"]?.stringValue ?? "" }

    /// The name by which clusters refer to the profile.
    public var profileName: String { json["spec", "profileName"]?.stringValue ?? name }

    public var layers: [ProfileLayer] { (json["spec", "layers"]?.arrayValue ?? []).map(ProfileLayer.init(json:)) }

    public var variables: [ProfileVariable] {
        (json["spec", "variables"]?.arrayValue ?? []).map(ProfileVariable.init(json:))
    }
}

/// The place of a layer in the stack. The order of the cases is the order of installation.
public enum LayerType: String, Sendable, Hashable, CaseIterable, Comparable {
    case os, k8s, cni, csi, addon

    /// Whether a cluster has exactly one such layer, from its infra or full profile.
    public var isInfrastructure: Bool { self != .addon }

    /// The name of the layer type in messages.
    public var title: String {
        switch self {
        case .os: "operating-system"
        case .k8s: "Kubernetes"
        case .cni: "network (CNI)"
        case .csi: "storage (CSI)"
        case .addon: "add-on"
        }
    }

    private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }

    public static func < (left: LayerType, right: LayerType) -> Bool { left.rank < right.rank }
}

/// One layer of a profile.
public struct ProfileLayer: Sendable, Hashable {
    public var name: String
    public var type: LayerType
    /// The pack; `nil` for a layer that has only manifests.
    public var pack: PackReference?
    /// The layer's changes to the pack's values, as YAML, kept as written.
    public var values: String
    public var manifests: [ManifestText]
    /// The position among add-on layers: lower values are installed first.
    public var installPriority: Int
    public var readyToProceed: [ReadinessProbe]

    public init(json: JSONValue) {
        name = json["name"]?.stringValue ?? ""
        type = json["type"]?.stringValue.flatMap(LayerType.init) ?? .addon
        pack = json["pack"].map(PackReference.init(json:))
        values = json["values"]?.stringValue ?? ""
        manifests = (json["manifests"]?.arrayValue ?? []).map(ManifestText.init(json:))
        installPriority = json["installPriority"]?.intValue ?? 0
        readyToProceed = (json["readyToProceed"]?.arrayValue ?? []).map(ReadinessProbe.init(json:))
    }
}

/// A reference to the pack of a layer.
public struct PackReference: Sendable, Hashable {
    public var name: String
    public var version: String
    /// The PackRegistry; `nil` for any registry that has the pack.
    public var registry: String?

    public init(json: JSONValue) {
        name = json["name"]?.stringValue ?? ""
        version = json["version"]?.stringValue ?? ""
        registry = json["registry"]?.stringValue
    }
}

/// Kubernetes objects as text: one YAML document for each, with macros.
public struct ManifestText: Sendable, Hashable {
    public var name: String
    public var content: String

    public init(json: JSONValue) {
        name = json["name"]?.stringValue ?? ""
        content = json["content"]?.stringValue ?? ""
    }
}

/// A variable of a profile, for which clusters provide a value.
public struct ProfileVariable: Sendable, Hashable {
    public enum Format: String, Sendable, Hashable, CaseIterable {
        case string, number, boolean, ipv4, ipv4cidr, ipv6, version, base64
    }

    public enum InputType: String, Sendable, Hashable, CaseIterable {
        case text, dropdown, multiline
    }

    public var name: String
    public var displayName: String
    public var format: Format
    public var defaultValue: JSONValue?
    public var isRequired: Bool
    /// Whether a cluster's value can no longer change once it is set.
    public var isImmutable: Bool
    /// Whether the value comes from a Secret and is never shown.
    public var isSensitive: Bool
    public var isHidden: Bool
    /// A pattern in RE2 syntax that must match some part of the text.
    public var regex: String?
    public var inputType: InputType
    /// The values that a dropdown offers.
    public var options: [String]

    public init(json: JSONValue) {
        name = json["name"]?.stringValue ?? ""
        displayName = json["displayName"]?.stringValue ?? name
        format = json["format"]?.stringValue.flatMap(Format.init) ?? .string
        defaultValue = json["default"].flatMap { $0.isNull ? Optional.none : $0 }
        isRequired = json["required"]?.boolValue ?? false
        isImmutable = json["immutable"]?.boolValue ?? false
        isSensitive = json["sensitive"]?.boolValue ?? false
        isHidden = json["hidden"]?.boolValue ?? false
        regex = json["regex"]?.stringValue
        inputType = json["inputType"]?.stringValue.flatMap(InputType.init) ?? .text
        options = (json["options"]?.arrayValue ?? []).compactMap { $0["value"]?.stringValue }
    }
}

extension ClusterProfile {
    private static let specSchema = Schema.object(
        "The layers and variables of the profile.", required: ["type", "version", "layers"],
        [
            "profileName": .name("The name that all versions of the profile share. Defaults to the object's name."),
            "description": .string("What the profile is for."),
            "type": .string("The type of the profile.", oneOf: ProfileType.allCases.map(\.rawValue)),
            "version": Schema.semanticVersion("The profile's version."),
            "layers": .array(
                "The layers in installation order: os, k8s, cni, csi, then add-ons.", of: layerSchema,
                .map(keys: ["name"])
            ).items(1...64),
            "variables": .array("The variables that clusters may set.", of: variableSchema, .map(keys: ["name"])).items(
                0...256),
        ])

    private static let layerSchema = Schema.object(
        "A layer.", required: ["name", "type"],
        [
            "name": .name("The layer's name, unique among all profiles of a cluster."),
            "type": .string(
                "The type of the layer, which determines its place in the stack.",
                oneOf: LayerType.allCases.map(\.rawValue)),
            "pack": .object(
                "The pack that the layer is built from. A layer may have only manifests instead.",
                required: ["name", "version"],
                [
                    "name": .name("The pack's name."),
                    "version": .string("The pack's version.").length(1...64),
                    "registry": .name("The PackRegistry. Defaults to any that contains the pack."),
                ]),
            "values": .string(
                "The values that override those of the pack, as YAML. Kept as written; macros are resolved."
            )
            .length(0...1_000_000),
            "manifests": .manifestTexts("Objects that the layer applies after those of the pack."),
            "installPriority": .integer(
                "The priority of an add-on layer: lower values are installed first.", -10_000...10_000
            )
            .defaulting(to: 0),
            "readyToProceed": .readinessProbes,
        ])

    private static let variableSchema = Schema.object(
        "A variable.", required: ["name"],
        [
            "name": Schema.string("The variable's name, which macros refer to: `{{ .corbel.var.name }}`.")
                .matching("^[A-Za-z_][A-Za-z0-9_-]*$", "letters, digits, '_' and '-', starting with a letter or '_'")
                .length(1...63),
            "displayName": .string("The display name."),
            "description": .string("What the variable is for."),
            "format": .string("The format of the values.", oneOf: ProfileVariable.Format.allCases.map(\.rawValue))
                .defaulting(to: "string"),
            "default": .any("The value for clusters that do not set one."),
            "required": .boolean("Whether every cluster must have a value.").defaulting(to: false),
            "immutable": .boolean("Whether a cluster can never change its value.").defaulting(to: false),
            "sensitive": .boolean("Whether the value comes from a Secret and is never shown.").defaulting(to: false),
            "hidden": .boolean("Whether the console hides the variable.").defaulting(to: false),
            "regex": .string("A regular expression in RE2 syntax that must match some part of the text.").length(
                0...512),
            "inputType": .string(
                "The input field that the console shows.", oneOf: ProfileVariable.InputType.allCases.map(\.rawValue)
            )
            .defaulting(to: "text"),
            "options": .array(
                "The choices that a dropdown offers.",
                of: .object(
                    "A choice.", required: ["value"],
                    [
                        "value": .string("The value."), "label": .string("The text that is displayed."),
                        "description": .string("What the choice means."),
                    ]), .map(keys: ["value"])
            ).items(0...128),
        ])

    private static let statusSchema = Schema.object(
        "The observed state of the profile.",
        [
            "conditions": .conditions,
            "observedGeneration": .integer("The latest generation that the controller has observed."),
        ])
}

extension Schema {
    /// A version as defined by semver.org, without a leading `v`.
    static func semanticVersion(_ description: String) -> Schema {
        let number = "(0|[1-9][0-9]*)"
        let identifier = "(\(number)|[0-9]*[A-Za-z-][0-9A-Za-z-]*)"
        let build = "[0-9A-Za-z-]+"
        return Schema(.string, description).matching(
            #"^\#(number)(\.\#(number)){2}(-\#(identifier)(\.\#(identifier))*)?(\+\#(build)(\.\#(build))*)?$"#,
            "a semantic version such as 1.2.3 or 1.2.3-rc.1, without a leading v"
        ).length(5...128)
    }

    static func manifestTexts(_ description: String) -> Schema {
        .array(
            description,
            of: .object(
                "A manifest.", required: ["name", "content"],
                [
                    "name": .name("The manifest's name, unique within the layer."),
                    "content": .string("YAML documents, one object each; macros are resolved.").length(0...1_000_000),
                ]), .map(keys: ["name"])
        ).items(0...128)
    }
}

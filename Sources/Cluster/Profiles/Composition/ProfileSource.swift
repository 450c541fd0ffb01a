import CorbelAPI
import YAML

/// A profile as a cluster uses it.
struct ProfileSource {
    var name: String
    var version: String
    var type: ClusterProfile.ProfileType
    var variables: [String: VariableValue] = [:]

    init(_ profile: ClusterProfile) {
        name = profile.profileName
        version = profile.version
        type = profile.type ?? .addOn
    }

    /// The name of the profile in messages.
    var title: String { "\(name) \(version)" }
}

/// The value of a variable for a cluster.
enum VariableValue: Hashable {
    case value(JSONValue)
    case secret(RevisionVariable.SecretReference)
    /// The variable is optional and has no value.
    case absent
    /// The value is invalid, which ``VariableResolution`` has reported already.
    case invalid
}

/// A layer with parsed texts and unresolved macros.
struct LayerSource {
    var profile: ProfileSource
    var layer: ProfileLayer
    var index: Int
    var pack: Pack?
    /// The pack's values with the profile's merged over them. Strings contain the marks of ``MacroTemplate``.
    var values: JSONValue
    var manifests: [ManifestSource]

    var valuesField: String { "spec.layers[\(index)].values" }
}

/// A parsed text of manifests.
struct ManifestSource {
    var name: String
    var documents: [YAMLDocument]
    var field: String
}

import CorbelAPI
import Revisions
import YAML

/// A profile as a cluster uses it.
struct ProfileSource {
    var name: String
    var version: String
    var uid: String
    var type: ClusterProfile.ProfileType
    var variables: [String: VariableValue] = [:]

    init(_ profile: ClusterProfile) {
        name = profile.profileName
        version = profile.version
        uid = profile.uid
        type = profile.type ?? .addOn
    }

    /// The name of the profile in messages.
    var title: String { "\(name) \(version)" }
}

/// The value of a variable for a cluster.
enum VariableValue: Hashable {
    case value(JSONValue)
    case secret(RevisionVariable.SecretReference, text: String)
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
    /// The pack's values with the selected presets. Strings contain the marks of ``MacroTemplate``.
    var defaults: JSONValue
    /// The defaults with the values of the profile and of the cluster merged over them.
    var values: JSONValue
    var manifests: [ManifestSource]

    var charts: [PackChart] { pack?.charts ?? [] }
    var valuesField: String { "spec.layers[\(index)].values" }
    var packField: String { "spec.layers[\(index)].pack" }

    /// - Parameter field: The profile's field that has the problem; by default the layer's values.
    func problem(
        _ reason: ProfileProblem.Reason, path: String? = nil, value: JSONValue? = nil, field: String? = nil,
        _ message: String
    ) -> ProfileProblem {
        ProfileProblem(
            reason, profile: profile.title, layer: layer.name, path: path, value: value, field: field ?? valuesField,
            message)
    }

    func warning(_ reason: Finding.Reason, _ message: String) -> Finding {
        Finding(.warns, reason, message: "layer \(layer.name): \(message.prefix(500))")
    }
}

/// A parsed text of manifests.
struct ManifestSource {
    var name: String
    var documents: [YAMLDocument]
    var field: String
}

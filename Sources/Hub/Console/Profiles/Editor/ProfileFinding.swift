import CorbelAPI
import WebUI

/// An error or a warning of the hub about a profile, with the place at which the editor shows it.
struct ProfileFinding: Sendable, Hashable {
    /// The most findings that are shown.
    static let limit = 50

    /// The path of a field, such as `spec.layers[1].values`; empty if the finding is about none.
    var field = ""
    /// The line of the field's text, counted from 1.
    var line: Int?
    var message: String
    /// Whether it keeps the profile from being saved.
    var isError = true

    var tone: Tone { isError ? .danger : .warning }
}

extension ProfileFinding {
    /// Creates the finding for a cause with which the API has refused a profile.
    init(_ cause: StatusError.Cause, in profile: ClusterProfile) {
        let lacksLayers = cause.field == "spec.layers" && profile.layers.isEmpty
        self.init(field: cause.field, message: lacksLayers ? "Add at least one layer." : cause.message)
        line = profile.texts.first { $0.field == cause.field }?.line(of: cause.message)
    }

    /// Creates the finding for a problem or a warning of a plan, which starts with `layer NAME` or
    /// `profile TITLE, layer NAME`. It has no field if it is about no layer of this profile.
    init(planned message: String, isError: Bool, in profile: ClusterProfile) {
        self.init(message: message, isError: isError)
        guard let match = message.prefixMatch(of: /(?:profile [^,]+, )?layer ([\w-]+)[,:]\s/),
            let index = profile.layers.firstIndex(where: { $0.name == match.output.1 })
        else { return }
        let rest = String(message[match.range.upperBound...])
        let texts = profile.texts.filter { $0.layer == index }
        let named = texts.first { rest.hasPrefix($0.title + ",") || rest.hasPrefix($0.title + ":") }
        guard let text = named ?? texts.first else { return }
        self.message = rest
        line = text.line(of: rest)
        field = named != nil || line != nil ? text.field : "spec.layers[\(index)]"
    }

    init(json: JSONValue) {
        self.init(
            field: json["field"]?.stringValue ?? "", line: json["line"]?.intValue,
            message: json["message"]?.stringValue ?? "", isError: json["error"] == true)
    }

    var json: JSONValue {
        var json: JSONValue = ["field": .string(field), "message": .string(message), "error": .bool(isError)]
        json["line"] = line.map { JSONValue($0) }
        return json
    }
}

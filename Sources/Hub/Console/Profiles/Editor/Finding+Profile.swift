import CorbelAPI
import WebUI

/// Errors and warnings about a profile, with the place at which the editor shows them.
extension Finding {
    /// The most findings that are shown.
    static let limit = 50

    /// Whether it keeps the profile from being saved.
    var isError: Bool { self.severity == .blocks }
    var tone: Tone { isError ? .danger : .warning }

    init(field: String = "", line: Int? = nil, message: String, isError: Bool = true) {
        self.init(isError ? .blocks : .warns, nil, message: message)
        self.field = field
        self.line = line
    }

    /// Creates the finding for a cause with which the API has refused a profile.
    init(_ cause: StatusError.Cause, in profile: ClusterProfile) {
        let lacksLayers = cause.field == "spec.layers" && profile.layers.isEmpty
        self.init(field: cause.field, message: lacksLayers ? "Add at least one layer." : cause.message)
        self.line = profile.texts.first { $0.field == cause.field }?.line(of: cause.message)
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
        self.line = text.line(of: rest)
        self.field = named != nil || self.line != nil ? text.field : "spec.layers[\(index)]"
    }
}

import CorbelAPI
import HTML
import WebUI
import YAML

/// A change that somebody else has made to an object while a form for it was open.
///
/// The form carries the object as it was shown, and not just its `resourceVersion`: that also changes with each update
/// of the status, and would not tell what has changed.
struct EditConflict: Error, Hashable {
    /// The object as YAML, when the form was opened.
    let before: String
    let after: String

    /// Returns `nil` if the object is still as the form has shown it.
    init?(base: String, current: some Resource) {
        let now = Self.base(of: current)
        guard base != now else { return nil }
        (before, after) = (Self.yaml(base), Self.yaml(now))
    }

    /// Returns the part of an object that users edit, as JSON.
    static func base(of object: some Resource) -> String {
        var manifest = object.json.manifest(of: object.groupKind)
        // A Secret's data is hidden, so only its revision shows that it has changed.
        if object.groupKind == Secret.groupKind {
            manifest["metadata", "resourceVersion"] = .string(object.resourceVersion)
        }
        return String(repairing: manifest.encoded)
    }

    private static func yaml(_ json: String) -> String { (try? JSONValue(parsing: Array(json.utf8)))?.yamlText ?? "" }

    var notice: HTML {
        let advice =
            "Nothing has been saved, and the form still has what you typed. If you submit it again, its values replace "
            + "those below."
        return HTML.card("Somebody else has changed this", tone: .attention) {
            HTML.paragraph(advice)
            DiffView(from: before, to: after, oldTitle: "When you opened the form", newTitle: "Now").html
        }
    }
}

import CorbelAPI
import HTML
import WebUI

extension HTML {
    /// Shows how long ago something happened, or that it has not.
    static func moment(_ time: Timestamp?, now: Timestamp) -> HTML { time.map { ago($0, now: now) } ?? muted("Never") }

    /// Creates the main button of the list at `path`.
    static func creationButton(_ label: String, in path: String) -> HTML {
        button(label, link: path + "/new", style: .primary, icon: .plus)
    }
}

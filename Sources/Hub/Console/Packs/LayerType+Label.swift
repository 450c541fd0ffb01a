import CorbelAPI
import WebUI

extension LayerType {
    /// The type on its own, as in a table's cell. `title` is for use within a sentence.
    var label: String { self == .os ? "operating system" : title }
}

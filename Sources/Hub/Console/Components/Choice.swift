/// An option of a filter, a menu of a form, or a group of checkboxes or radio buttons.
struct Choice: Sendable, Hashable {
    var value: String
    var label: String
    /// A second line, for checkboxes and radio buttons.
    var detail: String

    /// - Parameter label: By default, the value.
    init(_ value: String, _ label: String? = nil, detail: String = "") {
        self.value = value
        self.label = label ?? value
        self.detail = detail
    }
}

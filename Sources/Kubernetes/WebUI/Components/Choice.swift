/// An option of a filter, a menu of a form, or a group of checkboxes or radio buttons.
public struct Choice: Sendable, Hashable {
    public var value: String
    public var label: String
    /// A second line, for checkboxes and radio buttons.
    public var detail: String

    /// - Parameter label: By default, the value.
    public init(_ value: String, _ label: String? = nil, detail: String = "") {
        self.value = value
        self.label = label ?? value
        self.detail = detail
    }
}

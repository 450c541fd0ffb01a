/// An attribute of an HTML element.
public struct Attribute: Sendable, Hashable {
    let markup: String

    /// Creates an attribute with a value, which is escaped.
    public init(_ name: StaticString, _ value: String) { markup = " \(name)=\"\(HTML.escaped(value))\"" }

    /// Creates a Boolean attribute, which has no value.
    public init(_ name: StaticString) { markup = " \(name)" }

    public static func `class`(_ names: String) -> Attribute { Attribute("class", names) }
    public static func href(_ address: String) -> Attribute { Attribute("href", address) }
}

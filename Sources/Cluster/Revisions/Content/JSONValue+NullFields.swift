public import CorbelAPI

extension JSONValue {
    /// The tree without the fields that are null. Charts write nulls for fields that they leave unset; a client-side
    /// apply drops them, whereas a server-side apply of a custom resource can fail on them.
    public var withoutNullFields: JSONValue {
        switch self {
        case .object(let fields): .object(fields.compactMapValues { $1.isNull ? .none : .some($1.withoutNullFields) })
        case .array(let elements): .array(elements.map(\.withoutNullFields))
        default: self
        }
    }
}

/// A view of an object within a kind. It can be the value of a ``Field``.
///
/// A view that is meaningless without certain fields conforms to ``JSONView`` and ``FieldValue`` instead, and has a
/// failable initializer, as ``HostTask`` does.
public protocol NestedObject: JSONView, EmptyFieldValue {
    init(json: JSONValue)
}

extension NestedObject {
    /// Creates an object without fields.
    public init() { self.init(json: [:]) }

    /// Creates an object with the fields that `configure` sets.
    public init(with configure: (inout Self) -> Void) {
        self.init(json: [:])
        configure(&self)
    }

    public static var emptyField: Self { Self() }

    @inlinable public static func decodeField(_ json: JSONValue) -> Self? {
        if case .object = json { Self(json: json) } else { nil }
    }
}

extension FieldValue where Self: JSONView {
    public static var fieldSchema: Schema { schema("") }
    @inlinable public var encodedField: JSONValue? { json }
}

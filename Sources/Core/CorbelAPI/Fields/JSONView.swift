/// A typed view of a JSON object: a kind, or an object nested in one.
///
/// Each ``Field`` in `Fields` appears as a property of the view, which reads and writes `json`. Writing a property
/// leaves the rest of the tree unchanged, including fields that this release does not know. Inside the view's own
/// methods, these properties need an explicit `self.`.
@dynamicMemberLookup
public protocol JSONView: Sendable, Hashable {
    /// A final class with one `let` for each field.
    associatedtype Fields: AnyObject, Sendable

    static var fields: Fields { get }
    var json: JSONValue { get set }
}

extension JSONView {
    @inlinable public subscript<Value>(dynamicMember field: KeyPath<Fields, Field<Value>>) -> Value {
        get { Self.fields[keyPath: field].value(in: json) }
        set { Self.fields[keyPath: field].set(newValue, in: &json) }
    }

    /// Whether a field is present and has a valid value.
    @inlinable @inline(__always) public func has<Value>(_ field: KeyPath<Fields, Field<Value>>) -> Bool {
        json[path: Self.fields[keyPath: field].path].flatMap(Value.decodeField) != nil
    }

    /// Returns the paths of the fields that the link between the hub and a site copies in `direction`.
    public static func paths(synced direction: SyncDirection) -> [[String]] {
        fieldSchemas.filter { $0.syncDirection == direction }.map(\.path)
    }

    /// Returns how a change of the field at `path` reaches a site; `nil` if neither it nor a parent declares that.
    public static func delivery(at path: [String]) -> Delivery? {
        guard let field = fieldSchemas.first(where: { $0.delivery != nil && path.starts(with: $0.path) }) else {
            return nil
        }
        if field.rolledOutMembers.contains(where: { path.starts(with: field.path + [$0]) }) { return .rolledOut }
        let leaf = path.dropFirst(field.path.count).joined(separator: ".")
        let isCovered = field.delivery == .rolledOut || leaf.isEmpty || field.immediateLeaves.contains(leaf)
        return isCovered ? field.delivery : nil
    }

    /// Returns the schema of the whole object, assembled from its fields.
    static func schema(_ description: String) -> Schema {
        var schema = Schema(.object, description)
        // An object has to exist before its members are inserted.
        for field in fieldSchemas.sorted(by: { $0.path.count < $1.path.count }) {
            schema.insert(field, at: field.path[...])
        }
        return schema
    }

    private static var fieldSchemas: [FieldSchema] {
        Mirror(reflecting: fields).children.compactMap {
            $0.value as? FieldSchema ?? ($0.value as? any AnyField)?.declaration
        }
    }
}

extension Schema {
    fileprivate mutating func insert(_ field: FieldSchema, at path: ArraySlice<String>) {
        guard let key = path.first else { return }
        guard path.count == 1 else {
            precondition(properties[key] != nil, "the parent of \(field.path) is not declared")
            properties[key]?.insert(field, at: path.dropFirst())
            return
        }
        precondition(properties[key] == nil, "\(field.path) is declared twice")
        properties[key] = field.schema
        if field.isRequired { required.insert(key) }
    }
}

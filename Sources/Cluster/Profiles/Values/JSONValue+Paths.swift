import CorbelAPI
import Revisions

extension JSONValue {
    /// Whether the value is a string, a number or a boolean.
    var isScalar: Bool { !isNull && arrayValue == nil && objectValue == nil }

    /// Returns the paths of the strings that match, and of the objects in which the name of a field matches.
    func paths(where matches: (String) -> Bool) -> [ValuePath] {
        var found: [ValuePath] = []
        switch self {
        case .string(let text): if matches(text) { found.append(ValuePath()) }
        case .array(let elements):
            for (index, element) in elements.enumerated() {
                found += element.paths(where: matches).map { ValuePath([.index(index)] + $0.components) }
            }
        case .object(let object):
            if object.contains(where: { matches($0.key) }) { found.append(ValuePath()) }
            for (name, value) in object {
                found += value.paths(where: matches).map { ValuePath([.field(name)] + $0.components) }
            }
        case .null, .bool, .integer, .double: break
        }
        return found
    }

    /// Returns the paths at which two trees differ. An object with other fields, and a list of another length or in
    /// another order, differ as a whole.
    func paths(differingFrom other: JSONValue, at path: ValuePath = ValuePath()) -> [ValuePath] {
        guard self != other else { return [] }
        switch (self, other) {
        case (.object(let own), .object(let others)) where own.keys == others.keys:
            return zip(own, others).flatMap { $0.value.paths(differingFrom: $1.value, at: path.field($0.key)) }
        case (.array(let own), .array(let others)) where own.count == others.count && Set(own) != Set(others):
            return own.indices.flatMap { own[$0].paths(differingFrom: others[$0], at: path.index($0)) }
        default: return [path]
        }
    }

    /// Returns the tree with its strings, numbers and booleans transformed.
    func mappingScalars(_ transform: (JSONValue) -> JSONValue) -> JSONValue {
        switch self {
        case .array(let elements): .array(elements.map { $0.mappingScalars(transform) })
        case .object(let object): .object(object.compactMapValues { $1.mappingScalars(transform) })
        case .null: self
        case .bool, .integer, .double, .string: transform(self)
        }
    }
}

public import CorbelAPI

/// The location of a value in a tree.
public struct ValuePath: Sendable, Hashable, CustomStringConvertible {
    public enum Component: Sendable, Hashable {
        case field(String)
        case index(Int)
    }

    public var components: [Component]

    public init(_ components: [Component] = []) { self.components = components }

    public func field(_ name: String) -> ValuePath { ValuePath(components + [.field(name)]) }
    public func index(_ index: Int) -> ValuePath { ValuePath(components + [.index(index)]) }

    /// The form that macros and rules use: all components separated by dots.
    public var dotted: String {
        components.map { component in
            switch component {
            case .field(let name): name
            case .index(let index): String(index)
            }
        }.joined(separator: ".")
    }

    /// The human-readable form, such as `stages.initramfs[0].commands` or `labels["a.b/c"]`.
    public var description: String {
        components.reduce(into: "") { text, component in
            switch component {
            case .index(let index): text += "[\(index)]"
            case .field(let name) where name.isEmpty || name.contains(where: { ".[]\" ".contains($0) }):
                text += "[\(JSONValue.string(name).encodedText)]"
            case .field(let name): text += text.isEmpty ? name : ".\(name)"
            }
        }
    }
}

extension JSONValue {
    /// The value at a path. Writing changes only what exists.
    public subscript(at path: ValuePath) -> JSONValue? {
        get {
            let rest = ValuePath(Array(path.components.dropFirst()))
            switch path.components.first {
            case nil: return self
            case .field(let name)?: return self[name]?[at: rest]
            case .index(let index)?: return arrayValue?.dropFirst(index).first?[at: rest]
            }
        }
        set {
            let rest = ValuePath(Array(path.components.dropFirst()))
            switch path.components.first {
            case nil: self = newValue ?? .null
            case .field(let name)?: self[name]?[at: rest] = newValue
            case .index(let index)?:
                guard var elements = arrayValue, elements.indices.contains(index) else { return }
                elements[index][at: rest] = newValue
                self = .array(elements)
            }
        }
    }
}

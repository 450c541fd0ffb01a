import CorbelAPI
import WebUI
import YAML

extension FormState {
    /// Reads a field with a YAML object; an empty one if the field is empty.
    ///
    /// - Throws: ``FormError`` if it is something else.
    func yamlObject(_ name: String) throws -> JSONValue {
        let value: JSONValue
        do {
            value = try JSONValue(yaml: verbatim(name), limits: YAMLLimits(bytes: 512 << 10, values: 20_000))
        } catch {
            throw FormError("\(error)", field: name)
        }
        guard value.isNull || value.objectValue != nil else {
            throw FormError("This must be a YAML object: keys with their values.", field: name)
        }
        return value.isNull ? [:] : value
    }
}

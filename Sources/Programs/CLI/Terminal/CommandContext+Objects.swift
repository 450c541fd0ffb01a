import CorbelAPI

extension CommandContext {
    /// Prints an action whose result is no object, as in `user.corbel.dev/ada deleted`.
    ///
    /// - Parameter phrase: What people read in place of `action`.
    func report(
        _ action: String, as phrase: String? = nil, _ key: ObjectKey, _ definition: ResourceDefinition,
        _ output: OutputFormat
    ) {
        let json: JSONValue = [
            "kind": .string(definition.kind), "apiVersion": .string(definition.groupVersion.description),
            "namespace": .string(key.namespace), "name": .string(key.name), "action": .string(action),
        ]
        terminal.writeResult(output.render(json, text: Self.line(phrase ?? action, key.name, definition)))
    }

    /// Prints a change, as in `user.corbel.dev/ada created`; for programs, the changed object.
    func report<Kind: TypedResource>(_ action: String, _ object: Kind, _ output: OutputFormat) {
        let text = Self.line(action, object.name, Kind.definition)
        terminal.writeResult(output.render(object.withoutManagedFields, text: text))
    }

    /// Prints objects as a table; for programs, as a `List`.
    func show<Kind: TypedResource>(
        _ objects: [Kind], _ output: OutputFormat, _ header: [String], row: (Kind) -> [String]
    ) {
        if objects.isEmpty, !output.isStructured { return progress.event("there are no \(Kind.definition.plural)") }
        terminal.writeResult(output.render(objects.listJSON, text: TextTable(header, objects.map(row)).text))
    }

    private static func line(_ action: String, _ name: String, _ definition: ResourceDefinition) -> String {
        let kind = definition.group.isEmpty ? definition.singular : "\(definition.singular).\(definition.group)"
        return "\(kind)/\(name) \(action)\n"
    }
}

import CorbelAPI
import KubeClient
import ResourceClient

extension CommandContext {
    /// Prints all objects of a kind in the namespace.
    ///
    /// - Parameter plural: What to call the objects if the list is empty.
    func list(_ kind: GroupKind, _ plural: String, _ options: GlobalOptions) async throws -> Int32 {
        try await connected(options) { connection in
            let query = ListOptions(namespace: connection.namespace)
            if options.output.isStructured {
                let json = try await connection.client.list(kind, query).items.listJSON
                terminal.writeResult(options.output.render(json, text: ""))
                return 0
            }
            var rows = TableRows(isWide: options.output == .wide, showsNamespace: false)
            let table = rows.table(try await connection.client.table(kind, query))
            if table.rows.isEmpty { progress.event("there are no \(plural) in the namespace \(connection.namespace)") }
            if !table.rows.isEmpty { terminal.writeResult(table.text) }
            return 0
        }
    }
}

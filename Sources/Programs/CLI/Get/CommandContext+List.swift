import ArgumentParser
import CorbelAPI
import KubeClient
import Reports
import ResourceClient

/// The options of a command that lists the objects of one kind.
struct ListingOptions: ParsableArguments, Sendable {
    @OptionGroup var global: GlobalOptions

    @Flag(name: [.customShort("A"), .long], help: "List the objects of all projects.")
    var allNamespaces = false
}

extension CommandContext {
    /// Prints all objects of a kind in the namespace.
    ///
    /// - Parameter plural: What to call the objects if the list is empty.
    func list(_ kind: GroupKind, _ plural: String, _ listing: ListingOptions) async throws -> Int32 {
        let options = listing.global
        return try await connected(options) { connection in
            let query = ListOptions(namespace: listing.allNamespaces ? nil : connection.namespace)
            if options.output.isStructured {
                let json = try await connection.client.list(kind, query).items.listJSON
                terminal.writeResult(options.output.render(json, text: ""))
                return 0
            }
            var rows = TableRows(isWide: options.output == .wide, showsNamespace: listing.allNamespaces)
            let table = rows.table(try await connection.client.table(kind, query))
            if table.rows.isEmpty { try await reportNone(plural, in: query.namespace, connection.client) }
            if !table.rows.isEmpty { terminal.writeResult(table.text) }
            return 0
        }
    }

    /// Says that a list is empty.
    ///
    /// - Throws: `UserFacingError` if the namespace does not exist, since its name is then probably mistyped.
    func reportNone(_ plural: String, in namespace: String?, _ client: KubeClient) async throws {
        guard let namespace else { return progress.event("there are no \(plural)") }
        do {
            _ = try await client.get(Namespace.key(name: namespace))
        } catch let error as StatusError {
            guard error.reason != .notFound else {
                throw UserFacingError(
                    "there is no project \(namespace)", hint: "`corbel project list` shows the projects")
            }
        }
        progress.event("there are no \(plural) in the namespace \(namespace)")
    }
}

import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Planning
import Reports
import ResourceClient
import YAML

/// `corbel get`.
struct Get: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show one or many objects, as a table or in full.",
        discussion: """
            Name a kind by its plural, singular or short name, such as edgeclusters, edgecluster or ec. Add the group \
            if several groups have a kind of that name. Separate several kinds with commas.

              corbel get edgeclusters,edgehosts
              corbel get ec site -o yaml
              corbel get edgehosts.corbel.dev/host-1
              corbel get clusterupdates -w
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "The kind, such as edgeclusters or ec, or KIND,KIND or KIND/NAME.", completion: .kinds)
    var kind: String

    @Argument(help: "The name. (default: all objects of the kind)", completion: .objects)
    var name: String?

    @Flag(name: .shortAndLong, help: "Keep showing changes until Ctrl-C.")
    var watch = false

    @Flag(name: [.customShort("A"), .long], help: "Show the objects in all namespaces.")
    var allNamespaces = false

    @Option(
        name: [.customShort("l"), .long], help: "Show only objects with these labels, such as corbel.dev/pool=workers.")
    var selector = ""

    var endsByInterrupt: Bool { watch }

    func run(in context: CommandContext) async throws -> Int32 {
        let target = try ObjectArgument(kind, name)
        guard target.name == nil || !allNamespaces && selector.isEmpty else {
            throw UserFacingError(
                "get: --all-namespaces and --selector cannot be combined with a name",
                hint: "leave out the name, or choose a namespace with -n")
        }
        try await context.connected(options) { connection in
            let (client, kinds) = try await connection.discovering()
            let queries = try target.kind.split(separator: ",", omittingEmptySubsequences: false).map { word in
                let definition = try kinds.resolve(String(word))
                return GetQuery(
                    client: client, definition: definition, name: target.name,
                    namespace: allNamespaces || !definition.isNamespaced ? nil : connection.namespace,
                    selector: selector)
            }
            guard queries.count == 1 || target.name == nil && !watch else {
                throw UserFacingError("get: a name and --watch require a single kind", hint: "name only one kind")
            }
            try await show(queries, context)
        }
        return 0
    }

    func show(_ queries: [GetQuery], _ context: CommandContext) async throws {
        if options.output.isStructured { return try await printObjects(queries, context) }
        for (index, query) in queries.enumerated() {
            if index > 0 { context.terminal.writeResult("\n") }
            try await printTable(query, context)
        }
    }

    private func printTable(_ query: GetQuery, _ context: CommandContext) async throws {
        var rows = TableRows(
            isWide: options.output == .wide, showsNamespace: allNamespaces && query.definition.isNamespaced)
        let table = try await query.table()
        var printed = rows.table(table)
        if printed.rows.isEmpty {
            try await context.reportNone(query.definition.plural, in: query.namespace, query.client)
        } else {
            context.terminal.writeResult(printed.text)
        }
        guard watch else { return }
        try await watchRepeatedly(from: table["metadata", "resourceVersion"]?.stringValue ?? "", context) { version in
            let events = try await query.client.watchTable(query.definition.groupKind, query.options(version))
            for try await event in events {
                version = event.table["metadata", "resourceVersion"]?.stringValue ?? version
                if event.isBookmark { continue }
                let changed = rows.table(event.table)
                context.terminal.writeResult(printed.rows.isEmpty ? changed.text : changed.rows(below: printed))
                if printed.rows.isEmpty { printed = changed }
                if context.terminal.isOutputClosed { return }
            }
        }
    }

    /// Restarts the watch whenever the server ends it, until standard output is closed.
    ///
    /// - Parameter once: Runs one watch from `version`, and sets `version` to the last resource version that it saw.
    private func watchRepeatedly(
        from version: String, _ context: CommandContext, _ once: (_ version: inout String) async throws -> Void
    ) async throws {
        var version = version
        while true {
            try await once(&version)
            if context.terminal.isOutputClosed { return }
            try await context.time.sleep(for: .seconds(1))
        }
    }

    private func printObjects(_ queries: [GetQuery], _ context: CommandContext) async throws {
        if watch {
            for query in queries { try await printChanges(query, context) }
            return
        }
        let terminal = context.terminal
        if let query = queries.first, let name = query.name {
            let object = try await query.client.get(query.key(name)).withoutManagedFields
            return terminal.writeResult(options.output.render(object, text: ""))
        }
        var lists: [ResourceList] = []
        for query in queries {
            lists.append(try await query.client.list(query.definition.groupKind, query.options("")))
        }
        // A watch from the first list's version misses no change to the later lists.
        let json: JSONValue = [
            "apiVersion": "v1", "kind": "List",
            "metadata": ["resourceVersion": .string(lists.first?.resourceVersion ?? "")],
            "items": .array(lists.flatMap(\.items).map(\.withoutManagedFields)),
        ]
        terminal.writeResult(options.output.render(json, text: ""))
    }

    private func printChanges(_ query: GetQuery, _ context: CommandContext) async throws {
        let kind = query.definition.groupKind
        let list = try await query.client.list(kind, query.options(""))
        for item in list.items { write(item.withoutManagedFields, context.terminal) }
        try await watchRepeatedly(from: list.resourceVersion, context) { version in
            for try await event in try await query.client.watch(kind, query.options(version)) {
                switch event {
                case .added(let object), .modified(let object), .deleted(let object):
                    version = object.resourceVersion
                    write(object.withoutManagedFields, context.terminal)
                case .bookmark(let latest): version = latest
                }
                if context.terminal.isOutputClosed { return }
            }
        }
    }

    /// Writes one object of a stream: a line of JSON, or a YAML document.
    private func write(_ object: JSONValue, _ terminal: any Terminal) {
        terminal.writeResult(options.output == .json ? object.encodedText + "\n" : "---\n" + object.yamlText)
    }
}

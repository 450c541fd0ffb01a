import ArgumentParser
import CorbelAPI
import KubeClient
import Packs
import RegistryClient
import ResourceClient

extension PackCommand {
    /// `corbel pack list`.
    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the hub's packs, and those that its PackRegistries offer.",
            discussion: "Without a name, shows only the newest version that a registry has of each pack.\n"
                + "  corbel pack list\n  corbel pack list cilium")

        private struct Row {
            var name: String
            var version: String
            var registry: String?
            /// `nil` if the hub does not have the pack yet.
            var layer: LayerType?
            var isDeleting = false

            var cells: [String] {
                let status = layer == nil ? "Available" : isDeleting ? "Deleting" : "Stored"
                return [name, version, layer?.rawValue ?? "", registry ?? "", status]
            }

            var json: JSONValue {
                var json: JSONValue = [
                    "name": .string(name), "version": .string(version), "stored": .bool(layer != nil),
                ]
                json["layer"] = layer.map { .string($0.rawValue) }
                json["registry"] = registry.map { .string($0) }
                if isDeleting { json["deleting"] = true }
                return json
            }
        }

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The pack whose versions to list.")
        var name: String?

        func run(in context: CommandContext) async throws -> Int32 {
            let found = try await context.connected(options) { try await rows(of: $0, context) }
            let table = TextTable(["Name", "Version", "Layer", "Registry", "Status"], found.map(\.cells))
            let json: JSONValue = ["packs": .array(found.map(\.json))]
            context.terminal.writeResult(options.output.render(json, text: table.text))
            return 0
        }

        private func rows(of connection: Connection, _ context: CommandContext) async throws -> [Row] {
            let client = try await connection.discovering().client
            let stored = try await client.list(Pack.self, namespace: connection.namespace)
            var rows = stored.map {
                Row(
                    name: $0.packName, version: $0.version, registry: $0.registry, layer: $0.layer,
                    isDeleting: $0.isDeleting)
            }
            for registry in try await client.list(PackRegistry.self, namespace: connection.namespace) {
                if !registry.isTrue(.ready) {
                    let reason = registry.condition(.ready)?.message ?? "the hub has not read it yet"
                    context.progress.event("the registry \(registry.name) is not synced: \(reason)")
                }
                let imported = Set(stored.filter { $0.registry == registry.name }.map { [$0.packName, $0.version] })
                var seen: Set<String> = []
                for entry in try await PackCatalog(of: registry, in: connection.registry)?.entries ?? [] {
                    let isShown = name != nil || seen.insert(entry.name).inserted
                    guard isShown, !imported.contains([entry.name, entry.version]) else { continue }
                    rows.append(Row(name: entry.name, version: entry.version, registry: registry.name))
                }
            }
            return rows.filter { name == nil || $0.name == name }.sorted { $0.name < $1.name }
        }
    }
}

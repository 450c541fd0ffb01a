import ArgumentParser
import ContentStore
import CorbelAPI
import Effects
import KubeClient
import OCI
import Operations
import RegistryClient

extension ImageCommand {
    /// `corbel image list`.
    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the OS, Kubernetes, agent and container images that the hub has for a project.",
            discussion: """
                  corbel image list
                  corbel image list --profile starter
                """)

        @OptionGroup var options: GlobalOptions

        @Option(
            name: .customLong("profile"),
            help: ArgumentHelp(
                "Instead, list the container images that hosts pull for a profile. May be repeated.",
                valueName: "name[:version]"), completion: .profiles)
        var profiles: [String] = []

        private static let kinds: [MediaType?: String] = [
            .systemImage: "OS", .kubernetesImage: "Kubernetes", .agentImage: "Agent",
        ]

        func run(in context: CommandContext) async throws -> Int32 {
            try await profiles.isEmpty ? listStored(context) : listNeeded(context)
        }

        private func listNeeded(_ context: CommandContext) async throws -> Int32 {
            let revisions = try await context.connected(options) { connection in
                let request = BundleRequest(
                    profiles: profiles, clusters: [], platforms: [], namespace: connection.namespace)
                return try await request.resolve(with: connection.client, planning: connection.planning) {
                    context.progress.event("warning: \($0)")
                }.revisions
            }
            let names = Set(revisions.flatMap(\.layers).flatMap(\.images)).sorted()
            let json: JSONValue = ["images": .array(names.map { ["name": .string($0), "kind": "Container"] })]
            context.terminal.writeResult(options.output.render(json, text: names.map { $0 + "\n" }.joined()))
            return 0
        }

        private func listStored(_ context: CommandContext) async throws -> Int32 {
            let rows = try await context.connected(options) { connection in
                var rows: [[String]] = []
                for repository in try await Self.repositories(at: connection) {
                    let parts = repository.description.split(separator: "/", maxSplits: 2).dropFirst()
                    // Clusters use only the repositories that are named after a registry.
                    guard parts.count == 2, let host = parts.first, host.contains(".") || host.hasPrefix("localhost")
                    else {
                        continue
                    }
                    for tag in try await connection.registry.tags(in: repository) where !tag.hasPrefix("sha256-") {
                        guard let manifest = try await connection.registry.manifest(.tag(tag), in: repository) else {
                            continue
                        }
                        let kind = Self.kinds[manifest.descriptor.artifactType] ?? "Container"
                        rows.append(["\(host.replacing("_", with: ":"))/\(parts.last ?? ""):\(tag)", kind])
                    }
                }
                if rows.isEmpty { try await context.reportNone("images", in: connection.namespace, connection.client) }
                return rows
            }
            let json: [JSONValue] = rows.map { ["name": .string($0[0]), "kind": .string($0[1])] }
            let text = rows.isEmpty ? "" : TextTable(["Name", "Kind"], rows).text
            context.terminal.writeResult(options.output.render(["images": .array(json)], text: text))
            return 0
        }

        /// Returns the repositories of the project. The catalog is sorted, so they follow each other.
        private static func repositories(at connection: Connection) async throws -> [Repository] {
            let prefix = connection.namespace + "/"
            var names: [String] = []
            while true {
                let last = PercentEncoding.encode(names.last ?? prefix)
                let page = try await connection.client.document("/v2/_catalog?n=500&last=\(last)")
                let own = (page["repositories"]?.stringList ?? []).filter {
                    $0.hasPrefix(prefix) && $0 > names.last ?? ""
                }
                if own.isEmpty { return names.compactMap { Repository($0) } }
                names += own
            }
        }
    }
}

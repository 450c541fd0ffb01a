import ArgumentParser
import ContentStore
import CorbelAPI
import Effects
import ImageFormat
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
                  corbel image list -o wide        # adds the signer and the digest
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
                var rows: [Row] = []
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
                        let name = "\(host.replacing("_", with: ":"))/\(parts.last ?? ""):\(tag)"
                        rows.append(try await row(name, of: manifest, in: repository, of: connection.registry))
                    }
                }
                if rows.isEmpty { try await context.reportNone("images", in: connection.namespace, connection.client) }
                return rows
            }
            let table =
                options.output == .wide
                ? TextTable(["Name", "Kind", "Architecture", "Signer", "Digest"], rows.map(\.wideCells))
                : TextTable(["Name", "Kind"], rows.map { [$0.name, $0.kind] })
            let json: JSONValue = ["images": .array(rows.map(\.json))]
            context.terminal.writeResult(options.output.render(json, text: rows.isEmpty ? "" : table.text))
            return 0
        }

        private struct Row {
            let name: String
            let kind: String
            /// What pins the image in a profile: the digest of an image file, or of a container image's manifest.
            let digest: Digest
            /// The trailer of an image file.
            var summary = ImageSummary()

            var wideCells: [String] {
                let signer = summary.signer.map { String($0.prefix(12)) } ?? "<none>"
                let architecture = summary.header?.architecture ?? "<none>"
                return [name, kind, architecture, summary.damage == nil ? signer : "<damaged>", "\(digest)"]
            }

            var json: JSONValue {
                var json: JSONValue = ["name": .string(name), "kind": .string(kind), "digest": .string("\(digest)")]
                json["architecture"] = summary.header.map { .string($0.architecture) }
                json["signer"] = summary.signer.map { .string($0) }
                json["damage"] = summary.damage.map { .string($0) }
                return json
            }
        }

        private func row(
            _ name: String, of manifest: ImageManifest, in repository: Repository, of registry: any ContentSource
        ) async throws -> Row {
            guard let kind = Self.kinds[manifest.descriptor.artifactType], let file = manifest.layers.first else {
                return Row(name: name, kind: "Container", digest: manifest.digest)
            }
            let bytes = ImageBytes(blob: file.digest, size: file.size, in: repository, of: registry)
            return Row(name: name, kind: kind, digest: file.digest, summary: try await ImageSummary(of: bytes))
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

import ArgumentParser
import CorbelAPI
import KubeClient
import Planning
import Reports
import ResourceClient

extension ProjectCommand {
    /// `corbel project share`.
    struct Share: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Give another project the packs, profiles, templates, images and installers of a project.",
            discussion: """
                The hub copies them in the background, and keeps the copies current. So whoever edits a shared profile \
                proposes updates to the clusters of both projects. A project gets the objects of at most one other.
                  corbel project share default --with berlin
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var source: Target

        @Option(help: ArgumentHelp("The project that gets the copies.", valueName: "project"), completion: .projects)
        var with: String

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let from = try await source.namespace(connection.client)
                let isNamespace = TenantName.shortName(with) != with
                let target = isNamespace ? with : TenantName(ofProject: from).namespace(ofProject: with)
                context.report("configured", try await connection.client.share(from, with: target), options.output)
                return 0
            }
        }
    }

    /// `corbel project unshare`.
    struct Unshare: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Stop a project from following another. The project keeps its copies, as objects of its own.",
            discussion: "  corbel project unshare berlin")

        @OptionGroup var options: GlobalOptions
        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let project = try await connection.client.share(
                    nil, with: try await target.namespace(connection.client))
                context.report("configured", project, options.output)
                return 0
            }
        }
    }
}

extension ResourceClient {
    fileprivate func share(_ source: String?, with project: String) async throws -> Namespace {
        let changed = try await amend(Namespace.key(name: project)) { live in
            if let source, let other = live.sharedFrom, other != source {
                throw UserFacingError(
                    "\(project) gets the objects of \(other) already",
                    hint: "run `corbel project unshare \(project)` first")
            }
            if source == nil, live.sharedFrom == nil {
                throw UserFacingError(
                    "\(project) gets the objects of no other project", hint: "name the project that has the copies")
            }
            var patch: JSONValue = [:]
            patch["metadata", "annotations", Sharing.annotation] = source.map { .string($0) } ?? .null
            return patch
        }
        return Namespace(changed)
    }
}

import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Planning
import ResourceClient

extension CompletionKind {
    /// The plurals of Corbel's own kinds, which a shell can offer without a server.
    static var kinds: CompletionKind {
        .list(ResourceRegistry.hub.definitions.filter { $0.group == APIGroup.corbel }.map(\.plural))
    }

    static var clusters: CompletionKind { names { _ in EdgeCluster.definition.plural } }
    static var hosts: CompletionKind { names { _ in EdgeHost.definition.plural } }
    static var profiles: CompletionKind { names { _ in ClusterProfile.definition.plural } }
    /// The objects of the kind that an earlier word names, as in `corbel get edgehosts`.
    static var objects: CompletionKind {
        names { words in words.last { (try? KindResolver(.hub).resolve($0)) != nil } }
    }

    /// - Parameter kind: Returns the kind, given the words before the one to complete.
    private static func names(of kind: @escaping @Sendable ([String]) -> String?) -> CompletionKind {
        .custom { words, index, prefix async in
            guard let kind = kind(Array(words.prefix(index))) else { return [] }
            return await CommandContext.process.names(of: kind, selectedBy: words).filter { $0.hasPrefix(prefix) }
        }
    }
}

extension CommandContext {
    /// Returns the names of a kind's objects at the server that a command line selects; none if it does not respond
    /// promptly, since the user's shell waits.
    func names(of kind: String, selectedBy words: [String]) async -> [String] {
        let flags = ["--kubeconfig", "--context", "--namespace", "-n"]
        let selection = zip(words, words.dropFirst()).filter { flags.contains($0.0) }.flatMap { [$0.0, $0.1] }
        let joined = words.filter { word in flags.contains { word.hasPrefix($0 + "=") } }
        let list: @Sendable () async throws -> [String] = {
            let definition = try KindResolver(.hub).resolve(kind)
            return try await connected(try GlobalOptions.parse(selection + joined)) { connection in
                var options = ListOptions(namespace: definition.isNamespaced ? connection.namespace : nil)
                options.limit = 1000
                return try await connection.client.list(definition.groupKind, options).items.map(\.name)
            }
        }
        let timeout: @Sendable () async throws -> [String] = {
            try await time.sleep(for: .seconds(3))
            return []
        }
        return (try? await firstResult(of: [list, timeout])) ?? []
    }
}

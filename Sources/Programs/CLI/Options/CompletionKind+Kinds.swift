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
    static var templates: CompletionKind { names { _ in ClusterTemplate.definition.plural } }
    static var projects: CompletionKind { names { _ in Namespace.definition.plural } }
    static var freeHosts: CompletionKind {
        names(word: { EdgeHost($0).consumerCluster == nil ? $0.name : nil }, of: { _ in EdgeHost.definition.plural })
    }
    /// Without versions, since shells split a word at a colon.
    static var profiles: CompletionKind {
        names(word: { ClusterProfile($0).profileName }, of: { _ in ClusterProfile.definition.plural })
    }
    /// The objects of the kind that an earlier word names, as in `corbel get edgehosts`.
    static var objects: CompletionKind {
        names { words in words.last { (try? KindResolver(.hub).resolve($0)) != nil } }
    }

    /// - Parameters:
    ///   - word: Returns what to offer for an object; `nil` for nothing.
    ///   - kind: Returns the kind, given the words before the one to complete.
    private static func names(
        word: @escaping @Sendable (Unstructured) -> String? = { $0.name },
        of kind: @escaping @Sendable ([String]) -> String?
    ) -> CompletionKind {
        .custom { words, index, prefix async in
            guard let kind = kind(Array(words.prefix(index))) else { return [] }
            let names = Set(await CommandContext.process.objects(of: kind, selectedBy: words).compactMap(word))
            // The word may be a list, as in `--hosts a,b`.
            let listed = prefix.split(separator: ",", omittingEmptySubsequences: false).dropLast().map(String.init)
            return names.subtracting(listed).map { (listed + [$0]).joined(separator: ",") }
                .filter { $0.hasPrefix(prefix) }.sorted()
        }
    }
}

extension CommandContext {
    /// Returns the objects of a kind at the server that a command line selects; none if it does not respond
    /// promptly, since the user's shell waits.
    func objects(of kind: String, selectedBy words: [String]) async -> [Unstructured] {
        let flags = ["--kubeconfig", "--context", "--namespace", "-n"]
        let selection = zip(words, words.dropFirst()).filter { flags.contains($0.0) && !$0.1.isEmpty }.flatMap {
            [$0.0, $0.1]
        }
        let joined = words.filter { word in flags.contains { word.hasPrefix($0 + "=") } }
        let list: @Sendable () async throws -> [Unstructured] = {
            let definition = try KindResolver(.hub).resolve(kind)
            return try await connected(try GlobalOptions.parse(selection + joined)) { connection in
                var options = ListOptions(namespace: definition.isNamespaced ? connection.namespace : nil)
                options.limit = 1000
                return try await connection.client.list(definition.groupKind, options).items
            }
        }
        let timeout: @Sendable () async throws -> [Unstructured] = {
            try await time.sleep(for: .seconds(3))
            return []
        }
        return (try? await firstResult(of: [list, timeout])) ?? []
    }
}

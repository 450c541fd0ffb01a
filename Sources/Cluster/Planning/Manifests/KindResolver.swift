public import CorbelAPI
import Reports

/// Resolves resource names as kubectl does: plurals, singulars, short names and kinds, with or without a group.
public struct KindResolver: Sendable {
    /// The words of the documentation and the console. Cluster API's clusters are `clusters.cluster.x-k8s.io`.
    private static let everydayNames = [
        "cluster": EdgeCluster.groupKind, "host": EdgeHost.groupKind, "profile": ClusterProfile.groupKind,
        "update": ClusterUpdate.groupKind, "revision": ClusterRevision.groupKind,
    ]

    private let definitions: [ResourceDefinition]

    /// If a name matches kinds in several groups, the core group comes first, then Corbel's, then the others by name.
    public init(_ registry: ResourceRegistry) {
        func rank(_ definition: ResourceDefinition) -> (Int, String, String) {
            let groupRank = definition.group == APIGroup.core ? 0 : definition.group == APIGroup.corbel ? 1 : 2
            return (groupRank, definition.group, definition.plural)
        }
        definitions = registry.definitions.sorted { rank($0) < rank($1) }
    }

    /// Returns the kind for a name such as `ec`, `edgeclusters`, `EdgeCluster` or `deployments.apps`.
    public func resolve(_ word: String) throws -> ResourceDefinition {
        let lower = word.lowercased()
        let parts = lower.split(separator: ".", maxSplits: 1).map(String.init)
        let name = parts.first ?? ""
        let group = parts.count == 2 ? parts[1] : nil
        let candidates = definitions.filter { definition in
            group.map { $0 == definition.group || $0 == "\(definition.version).\(definition.group)" } ?? true
        }
        let everyday = group == nil ? Self.everydayNames[name.hasSuffix("s") ? String(name.dropLast()) : name] : nil
        let found =
            candidates.first { $0.groupKind == everyday } ?? candidates.first { $0.plural == name } ?? candidates.first
        { $0.singular == name }
            ?? candidates.first { $0.shortNames.contains(name) }
        guard let found else { throw unknown(word) }
        return found
    }

    /// Returns the kind of an object by its `apiVersion` and `kind`.
    func resolve(_ object: Unstructured) throws -> ResourceDefinition {
        if let found = definitions.first(where: { $0.groupVersion == object.groupVersion && $0.kind == object.kind }) {
            return found
        }
        if let other = definitions.first(where: { $0.groupKind == object.groupKind }) {
            throw UserFacingError(
                "the server does not serve \(object.kind) as \(object.apiVersion)",
                hint: "write apiVersion: \(other.groupVersion)")
        }
        let sameKind = definitions.first { $0.kind.lowercased() == object.kind.lowercased() }
        throw UserFacingError(
            "the server has no kind \(object.kind) in \(object.apiVersion)",
            hint: sameKind.map { "did you mean kind \($0.kind) of \($0.groupVersion)?" } ?? unknown(object.kind).hint)
    }

    private func unknown(_ word: String) -> UserFacingError {
        let lower = String(word.lowercased().prefix { $0 != "." })
        func kinds(_ matches: (String) -> Bool) -> Set<String> {
            Set(definitions.filter { matches($0.plural) || matches($0.singular) }.map(\.plural))
        }
        let mistyped = kinds(lower.isNear)
        // Suggest `edgehosts` for `hosts`.
        let near = mistyped.isEmpty && lower.count > 3 ? kinds { $0.hasSuffix(lower) } : mistyped
        let corbelKinds = definitions.filter { $0.group == APIGroup.corbel }.map(\.plural)
        let hint =
            if !near.isEmpty {
                "did you mean \(near.sorted().joined(separator: " or "))?"
            } else if corbelKinds.isEmpty {
                // The default kubeconfig, ~/.kube/config, often points to an unrelated cluster.
                "it has none of Corbel's kinds: choose another server with --kubeconfig or --context"
            } else {
                "the server has \(corbelKinds.joined(separator: ", ")) and others; see `kubectl api-resources`"
            }
        return UserFacingError("the server has no kind \"\(word)\"", hint: hint)
    }
}

import CorbelAPI
import KubeClient
import ResourceClient

/// The objects to show.
struct GetQuery: Sendable {
    var client: KubeClient
    var definition: ResourceDefinition
    var name: String?
    /// `nil` for all namespaces, or for a kind without namespaces.
    var namespace: String?
    var selector: String

    func key(_ name: String) -> ObjectKey {
        ObjectKey(definition.groupKind, namespace: namespace ?? "", name: name)
    }

    func options(_ resourceVersion: String) -> ListOptions {
        var options = ListOptions(namespace: namespace)
        options.labelSelector = selector
        options.fieldSelector = name.map { "metadata.name=\($0)" } ?? ""
        options.resourceVersion = resourceVersion
        return options
    }

    func table() async throws -> JSONValue {
        try await client.table(definition.groupKind, name: name, options(""))
    }
}

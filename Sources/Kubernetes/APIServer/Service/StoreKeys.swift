public import CorbelAPI
public import ResourceStore

/// The keys of objects in the store: `/default/<group>/<resource>/<namespace>/<name>`.
///
/// The first segment is fixed, so that a store can later be shared or split without moving anything. The core group is
/// written `core`; cluster-scoped kinds have no namespace segment.
enum StoreKeys {
    private static let partition = "default"
    /// The prefix of all keys.
    static let root = StoreKey("/\(partition)/")

    static func prefix(of definition: ResourceDefinition, namespace: String) -> StoreKey {
        key(of: Target(definition: definition, namespace: namespace, name: ""))
    }

    static func key(of target: Target) -> StoreKey {
        let (group, plural) = (target.definition.group, target.definition.plural)
        let isInNamespace = target.definition.isNamespaced && !target.namespace.isEmpty
        var text = ""
        text.reserveCapacity(
            partition.utf8.count + group.utf8.count + plural.utf8.count + target.namespace.utf8.count
                + target.name.utf8.count + 10)
        func add(_ part: String) {
            text += "/"
            text += part
        }
        add(partition)
        add(group.isEmpty ? "core" : group)
        add(plural)
        if isInNamespace { add(target.namespace) }
        add(target.name)
        return StoreKey(text)
    }

    /// Returns the namespace in the key of a namespaced object, or the name in that of a Namespace.
    static func namespace(of key: StoreKey) -> String {
        let segments = key.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 4)
        return segments.count > 3 ? String(Substring(segments[3])) : ""
    }

    /// Returns the object that a key refers to; `nil` if the key has another format, or if its kind is not served.
    static func target(of key: StoreKey, in registry: ResourceRegistry) -> Target? {
        let parts = key.text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count >= 5, parts[0].isEmpty, parts[1] == partition else { return nil }
        let group = parts[2] == "core" ? "" : String(parts[2])
        guard let definition = registry[GroupResource(group, String(parts[3]))],
            parts.count == (definition.isNamespaced ? 6 : 5)
        else { return nil }
        return Target(
            definition: definition, namespace: definition.isNamespaced ? String(parts[4]) : "",
            name: String(parts[parts.count - 1]))
    }
}

extension ResourceStore {
    /// Returns the number of objects of a kind whose namespace starts with `prefix`, without reading them. For a
    /// cluster-scoped kind, the name has to start with it.
    public func count(_ definition: ResourceDefinition, startingWith prefix: String) async throws -> Int {
        try await count(StoreKey(StoreKeys.prefix(of: definition, namespace: "").text + prefix))
    }
}

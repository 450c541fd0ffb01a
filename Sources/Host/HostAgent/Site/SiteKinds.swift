import APIMachinery
import CorbelAPI
import Logging
import ResourceClient

/// The custom resource definitions of Cluster API's kinds and of Corbel's own, for a site's API server.
struct SiteKinds {
    /// The annotation with the version of Corbel that a definition is from.
    private static let versionAnnotation = "corbel.dev/version"
    private static let attempts = 5

    static let definitions = ResourceRegistry.site.definitions.filter { !$0.isBuiltIn }.map { kind in
        var definition = kind.customResourceDefinition
        definition.annotations[versionAnnotation] = CorbelVersion.current
        return definition
    }

    let site: any ResourceClient
    let logger: Logger

    /// Installs the definitions of this version. Definitions that are up to date are not written, and those of a
    /// newer version stay: while the hosts are updated one after the other, either version may lead.
    ///
    /// A definition that the server refuses to change belongs to another owner, and stays as it is.
    func define() async throws {
        for definition in Self.definitions {
            do {
                try await define(definition)
            } catch let error as StatusError where error.reason == .invalid {
                logger.warning(
                    "cannot update a CustomResourceDefinition",
                    metadata: ["name": "\(definition.name)", "error": "\(error.message)"])
            }
        }
    }

    /// Writes a definition, and retries on a conflict: the server's own controllers write the status of a new
    /// definition, and other hosts may be defining the same kinds.
    private func define(_ definition: Unstructured) async throws {
        for _ in 1..<Self.attempts {
            do {
                return try await write(definition)
            } catch let error as StatusError where [.conflict, .alreadyExists].contains(error.reason) {
                continue
            }
        }
        try await write(definition)
    }

    private func write(_ definition: Unstructured) async throws {
        let options = WriteOptions(fieldManager: "corbel-agent")
        guard var present = try await site.find(CustomResourceDefinition.self, name: definition.name) else {
            _ = try await site.create(definition, options)
            return
        }
        switch Self.age(of: present) {
        case .newer: return
        // A definition without a version is the server's own, and is only written if it lacks something.
        case .own, nil: if present.spec.contains(definition.spec) { return }
        case .older: break
        }
        present.spec = definition.spec
        present.annotations[Self.versionAnnotation] = CorbelVersion.current
        _ = try await site.update(Unstructured(present), subresource: nil, options)
    }

    private enum Age {
        case older, own, newer
    }

    /// Returns how the definition's version compares to this version of Corbel; `nil` if it has none.
    private static func age(of definition: CustomResourceDefinition) -> Age? {
        guard let text = definition.annotations[versionAnnotation], let other = SemanticVersion(text),
            let own = SemanticVersion(CorbelVersion.current)
        else { return nil }
        return other == own ? .own : other > own ? .newer : .older
    }
}

import APIMachinery
import CorbelAPI
import Logging
import ResourceClient

/// The custom resource definitions of Cluster API's kinds and of Corbel's own, for a site's API server.
struct SiteKinds {
    /// The annotation with the version of Corbel that a definition is from.
    private static let versionAnnotation = "corbel.dev/version"
    private static let attempts = 5
    private static let fieldManager = "corbel-agent"

    static let definitions: [Unstructured] = {
        let used = ResourceRegistry.site.definitions.filter { !$0.isBuiltIn }.map(\.customResourceDefinition)
        return (used + [machinePools]).map { definition in
            var definition = definition
            definition.annotations[versionAnnotation] = CorbelVersion.current
            return definition
        }
    }()

    /// `clusterctl describe cluster` fails without this kind. Nothing would act on its objects, so it accepts none.
    private static var machinePools: Unstructured {
        let refusal: JSONValue = [
            "rule": "false", "message": "Corbel has no MachinePools: use the EdgeCluster's pools",
        ]
        var definition = MachinePool.definition.customResourceDefinition
        var version = definition.spec["versions"]?.arrayValue?.first ?? [:]
        version[path: ["schema", "openAPIV3Schema", "x-kubernetes-validations"]] = [refusal]
        definition.json["spec", "versions"] = [version]
        return definition
    }

    let site: any ResourceClient
    let logger: Logger

    /// Installs the definitions of this version. Definitions that are up to date are not written, and those of a
    /// newer version stay: while the hosts are updated one after the other, either version may lead.
    ///
    /// A definition stays as it is if it belongs to a layer or to Cluster API itself, or if the server refuses to
    /// change it.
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
        let options = WriteOptions(fieldManager: Self.fieldManager)
        guard var present = try await site.find(CustomResourceDefinition.self, name: definition.name) else {
            _ = try await site.create(definition, options)
            return
        }
        if Self.isForeign(present) {
            let metadata: Logger.Metadata = ["name": "\(definition.name)"]
            return logger.notice("leaving a CustomResourceDefinition to its other owner", metadata: metadata)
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

    /// Whether a layer has applied the definition, or another client has written one of Cluster API's. Upstream's have
    /// the same names as Corbel's, and accept all of Corbel's objects.
    private static func isForeign(_ definition: CustomResourceDefinition) -> Bool {
        if definition.label("corbel.dev/layer") != nil { return true }
        guard definition.spec["group"]?.stringValue == Cluster.groupKind.group else { return false }
        let managers = definition.json["metadata", "managedFields"]?.arrayValue ?? []
        return managers.contains { $0["manager"]?.stringValue != fieldManager && $0["fieldsV1", "f:spec"] != nil }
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

public import CorbelAPI
public import Planning
import Reports
public import ResourceClient

extension PlanningClient {
    /// Has the hub fetch a pack from a PackRegistry before any cluster needs it, and creates the Pack.
    ///
    /// - Throws: `UserFacingError` with the reason why the registry does not provide it.
    public func importPack(
        _ reference: PackReference, from registry: PackRegistry, client: any ResourceClient
    ) async throws -> Pack {
        // The hub imports what a cluster's profiles name, so this makes up a cluster that needs only the pack.
        var profile = ClusterProfile(namespace: registry.namespace, name: "import")
        profile.spec = [
            "type": "add-on", "version": "1.0.0",
            "layers": [["name": "pack", "type": "addon", "pack": reference.json]],
        ]
        var cluster = EdgeCluster(namespace: registry.namespace, name: "import")
        cluster.spec = ["profiles": [["name": "import", "version": "1.0.0"]]]
        let names = [registry.secretName].compactMap(\.self)
        let secrets = try await client.find(Secret.self, namespace: registry.namespace, names: names)
        let objects = [Unstructured(profile), Unstructured(registry)] + secrets.map { Unstructured($0) }
        let request = PlanRequest(cluster: cluster, objects: objects)
        if let pack = try await importedPacks(request).first {
            return try await client.create(pack, by: ObjectApplier.fieldManager)
        }
        if case .invalid(let problems) = try await resolve(request),
            let problem = problems.first(where: { $0.contains("cannot import") })
        {
            throw UserFacingError(String(problem.trimmingPrefix("spec.profiles: ")))
        }
        throw UserFacingError("the registry \(registry.name) has no pack \(reference.name) \(reference.version)")
    }
}

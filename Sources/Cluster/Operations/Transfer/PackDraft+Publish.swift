public import ContentStore
public import CorbelAPI
public import OCI
public import Packs
public import Planning
import Reports
public import ResourceClient

extension PackDraft {
    /// Stores the content in a project's registry, and applies the Pack.
    ///
    /// - Parameter replaces: Whether to replace a version that exists with other content.
    /// - Returns: What happened to the Pack, and the digest of its artifact.
    public func publish(
        in project: String, client: any ResourceClient, registry: any ContentStore, replaces: Bool
    ) async throws -> (action: AppliedObject.Action, digest: Digest) {
        var pack = pack
        pack.namespace = project
        let existing = try await client.checkReplacement(by: pack, in: project, isForced: replaces)
        let digest = try await push(to: registry, project: project)
        var applied = Pack(try await client.apply(Unstructured(pack), by: ObjectApplier.fieldManager, force: true))
        if applied.spec != pack.spec {
            // An apply keeps the fields of other managers.
            applied.spec = pack.spec
            _ = try await client.update(applied, by: ObjectApplier.fieldManager)
        }
        guard let existing else { return (.created, digest) }
        return (existing.spec == pack.spec ? .unchanged : .configured, digest)
    }
}

extension Pack {
    /// The spec without the charts' `valueKeys`, which each release of Corbel may find differently in the same chart.
    fileprivate var comparedSpec: JSONValue {
        var pack = self
        for index in pack.charts.indices { pack.charts[index].valueKeys = [] }
        return pack.spec
    }
}

extension ResourceClient {
    /// Returns the Pack that pushing `pack` to a project would replace; `nil` if its version is new.
    ///
    /// - Throws: `UserFacingError` if that is being deleted, or has other content and `isForced` is false.
    @discardableResult
    public func checkReplacement(by pack: Pack, in namespace: String, isForced: Bool) async throws -> Pack? {
        let existing = try await find(Pack.self, namespace: namespace, name: pack.name)
        guard existing?.isDeleting != true else {
            throw UserFacingError(
                "the pack \(pack.packName) \(pack.version) is being deleted, and stays only while it is in use",
                hint: "push a new version; or push this one again once no cluster uses it and it is gone")
        }
        guard existing == nil || existing?.comparedSpec == pack.comparedSpec || isForced else {
            throw UserFacingError(
                "the pack \(pack.packName) \(pack.version) exists with other content",
                hint: "push a new version; or pass --force, which updates all clusters that use this one")
        }
        return existing
    }
}

import CorbelAPI
import Reports
import ResourceClient

extension ResourceClient {
    /// Returns the Pack that pushing `pack` to a project would replace; `nil` if its version is new.
    ///
    /// - Throws: ``UserFacingError`` if that is being deleted, or has other content and `isForced` is false.
    @discardableResult
    func checkReplacement(by pack: Pack, in namespace: String, isForced: Bool) async throws -> Pack? {
        let existing = try await find(Pack.self, namespace: namespace, name: pack.name)
        guard existing?.isDeleting != true else {
            throw UserFacingError(
                "the pack \(pack.packName) \(pack.version) is being deleted, and stays only while it is in use",
                hint: "push a new version; or push this one again once no cluster uses it and it is gone")
        }
        guard existing == nil || existing?.spec == pack.spec || isForced else {
            throw UserFacingError(
                "the pack \(pack.packName) \(pack.version) exists with other content",
                hint: "push a new version; or pass --force, which updates all clusters that use this one")
        }
        return existing
    }
}

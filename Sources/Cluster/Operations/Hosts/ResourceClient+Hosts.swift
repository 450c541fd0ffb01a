public import CorbelAPI
public import Reports
public import ResourceClient

extension ResourceClient {
    /// Approves a host, and creates its EdgeHost if the hub does not know it yet.
    ///
    /// - Throws: ``UserFacingError`` if the approval does not identify the machine that has the name.
    public func approveHost(_ key: ObjectKey, _ approval: HostApproval, by manager: String) async throws -> EdgeHost {
        guard try await exists(key) else { return try await create(approval.newHost(key), by: manager) }
        return EdgeHost(try await amend(key, by: manager) { try approval.patch(EdgeHost($0)) })
    }
}

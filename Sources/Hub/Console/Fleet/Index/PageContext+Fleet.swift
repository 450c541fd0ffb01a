import CorbelAPI
import Effects

extension PageContext {
    /// Returns the clusters that the user may list, sorted by project and name.
    ///
    /// - Parameter project: The namespace to look in; `nil` for all of ``projects``.
    /// - Throws: `serviceUnavailable` if the hub has not been able to read the fleet since its start.
    func clusters(in project: String? = nil) async throws -> [ClusterRow] {
        try await completeIndex().clusters(in: await namespaces(listing: EdgeCluster.self, only: project))
    }

    /// Returns the hosts that the user may list, as ``clusters(in:)`` does for clusters.
    func hosts(in project: String? = nil) async throws -> [HostRow] {
        try await completeIndex().hosts(in: await namespaces(listing: EdgeHost.self, only: project))
    }

    private func namespaces<Kind: TypedResource>(listing kind: Kind.Type, only project: String?) async -> [String] {
        guard let project else { return await projects(allowing: "list", kind) }
        return await may("list", kind, in: project) ? [project] : []
    }

    /// Waits for the first lists. A part of the rows would say that a profile is unused, or that a project is empty.
    private func completeIndex() async throws -> FleetIndex {
        let (index, time) = (services.fleet, services.time)
        for _ in 0..<100 where !index.isComplete { try await time.sleep(for: .milliseconds(100)) }
        guard index.isComplete else {
            throw StatusError(.serviceUnavailable, "the hub is still reading the fleet; try again in a moment")
        }
        return index
    }
}

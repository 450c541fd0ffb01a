import APIMachinery
import CorbelAPI
import Effects
import Logging
import ResourceClient

/// Updates the rules of aggregated ClusterRoles whenever a role changes (Kubernetes' controller
/// `clusterrole-aggregation`).
struct RoleAggregator: Sendable {
    private static let manager = "clusterrole-aggregation-controller"

    let client: any ResourceClient
    let time: any TimeSource
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        let reflector = Reflector(client: client, time: time, logger: logger)
        try await reflector.follow(ClusterRole.groupKind) { _ in
            try await settle()
        } change: { _, _ in
            try await settle()
        }
    }

    /// Updates roles until none is out of date. Stops after one round more than there are roles; anything left waits
    /// for the next change.
    func settle() async throws {
        var refused: Set<String> = []
        var round = 0
        while true {
            let list = try await client.list(ClusterRole.groupKind, ListOptions())
            let due = RoleAggregation.due(list.items.map { ClusterRole($0) }).filter { !refused.contains($0.name) }
            if due.isEmpty { return }
            round += 1
            guard round <= list.items.count + 1 else {
                logger.warning("aggregated roles keep changing each other: \(due.map(\.name))")
                return
            }
            for role in due {
                let isWritable = try await write(role)
                if !isWritable { refused.insert(role.name) }
            }
        }
    }

    /// Returns `false` if the server rejects the role.
    private func write(_ role: ClusterRole) async throws -> Bool {
        do {
            _ = try await client.update(role, by: Self.manager)
        } catch let error as StatusError where [.conflict, .notFound].contains(error.reason) {
            return true  // Another client was faster: the next round sees its change.
        } catch let error as StatusError where [.invalid, .forbidden].contains(error.reason) {
            logger.warning("cannot aggregate the role \(role.name): \(error.message)")
            return false
        }
        return true
    }
}

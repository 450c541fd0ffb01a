import APIMachinery
import ControllerRuntime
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
        try await reflector.listAndWatch(ClusterRole.groupKind) { _ in
            try await reconcile()
        } change: { _, _ in
            try await reconcile()
        }
    }

    /// Updates roles until none is outdated, in at most one round more than there are roles. Any that remain wait for
    /// the next change.
    func reconcile() async throws {
        var rejected: Set<String> = []
        var round = 0
        while true {
            let list = try await client.list(ClusterRole.groupKind, ListOptions())
            let outdated = RoleAggregation.outdated(list.items.map { ClusterRole($0) }).filter {
                !rejected.contains($0.name)
            }
            if outdated.isEmpty { return }
            round += 1
            guard round <= list.items.count + 1 else {
                logger.warning(
                    "role aggregation does not converge", metadata: ["roles": .array(outdated.map { .string($0.name) })]
                )
                return
            }
            for role in outdated {
                let isAccepted = try await write(role)
                if !isAccepted { rejected.insert(role.name) }
            }
        }
    }

    /// Returns `false` if the server rejects the role.
    private func write(_ role: ClusterRole) async throws -> Bool {
        do {
            _ = try await client.update(role, by: Self.manager)
        } catch let error as StatusError where [.conflict, .notFound].contains(error.reason) {
            return true  // The next round sees the concurrent change.
        } catch let error as StatusError where [.invalid, .forbidden].contains(error.reason) {
            await ObjectErrors(of: Self.manager, client: client, time: time, logger: logger)
                .report(error, about: role, failedTo: "aggregate the role")
            return false
        }
        return true
    }
}

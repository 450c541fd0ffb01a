import ClusterControllers
import CorbelAPI
import Effects
import Logging
import ResourceClient

/// Keeps the admission policy of the cluster's `EditRules` up to date, on the host that leads a site.
struct EditPolicyPublisher: Sendable {
    /// The time between two passes, and so the delay with which the policy follows a change of the pools.
    private static let interval = Duration.seconds(10)

    let namespace: String
    let site: any ResourceClient
    let access: SiteAccess
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        var errors = RepeatedErrors()
        var published: [Unstructured] = []
        while true {
            do {
                let wanted = try await policies()
                for object in wanted where !published.contains(object) {
                    _ = try await site.apply(object, by: "corbel-agent", force: true)
                }
                published = wanted
                errors.clear(for: "policy")
            } catch {
                try Task.checkCancellation()
                // The controllers work without the policy.
                logger.log(
                    level: errors.isNew(error, of: "policy") ? .warning : .debug,
                    "cannot publish the admission policy", metadata: ["error": "\(error)"])
            }
            try await access.effects.time.sleep(for: Self.interval)
        }
    }

    private func policies() async throws -> [Unstructured] {
        let user = try await access.administratorName()
        return try await site.list(EdgeCluster.self, namespace: namespace).flatMap {
            EditRules(of: $0).admissionPolicy(exempting: user)
        }
    }
}

import ClusterControllers
import Components
import CorbelAPI
import Effects
import ResourceClient

/// Keeps the admission policy of the cluster's `EditRules` up to date, on the host that leads a site.
struct EditPolicyPublisher: Component {
    let name = "edit policy"
    /// The time between two passes, and so the delay with which the policy follows a change of the pools.
    let interval: Duration? = .seconds(10)

    let namespace: String
    let site: any ResourceClient
    let access: SiteAccess
    var published: [Unstructured] = []

    mutating func reconcile() async throws {
        let wanted = try await policies()
        for object in wanted where !published.contains(object) { try await site.applyAdmissionPolicy(object) }
        published = wanted
    }

    private func policies() async throws -> [Unstructured] {
        let user = try await access.administratorName()
        return try await site.list(EdgeCluster.self, namespace: namespace).flatMap {
            EditRules(of: $0).admissionPolicy(exempting: user)
        }
    }
}

extension ResourceClient {
    /// Applies an admission policy or its binding, unless the site runs Kubernetes 1.29, which has neither.
    func applyAdmissionPolicy(_ object: Unstructured) async throws {
        do {
            _ = try await apply(object, by: "corbel-agent", force: true)
        } catch let error as StatusError where error.reason == .notFound {
            return
        }
    }
}

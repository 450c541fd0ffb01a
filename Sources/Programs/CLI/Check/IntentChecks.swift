import CorbelAPI
import ClusterControllers
import Revisions

/// Checks of the intent of a cluster before it is created: its pools, hosts and profiles.
struct IntentChecks {
    let basis: PlanBasis
    let hosts: [EdgeHost]
    /// The plan's finding if a host needs an image that the hub does not have.
    var missingImage: Preflight.Finding?

    private var cluster: EdgeCluster { basis.cluster }

    var group: CheckGroup {
        CheckGroup(name: "intent of \(cluster.name)", checks: [pools, profiles] + image + missingHosts)
    }

    private var image: [CheckResult] {
        guard let missingImage else { return [] }
        return [
            .failure("the operating system image is available", missingImage.message, hint: missingImage.remedy)
        ]
    }

    private var pools: CheckResult {
        let what = "the pools are valid"
        let problems = PoolValidation.problems(of: cluster.pools)
        guard !problems.isEmpty else { return .ok(what) }
        return .failure(what, problems.map(\.description).joined(separator: "; "), hint: "correct spec.pools")
    }

    private var profiles: CheckResult {
        let what = "the profiles resolve to a revision"
        do {
            let warnings = try basis.plan().plan.warnings.map(\.message)
            guard !warnings.isEmpty else { return .ok(what) }
            return .warning(
                what, warnings.joined(separator: "; "), hint: "make packs of the products with `corbel pack`")
        } catch {
            let failure = CommandFailure(diagnosing: error)
            return .failure(what, failure.message, hint: failure.hint)
        }
    }

    private var missingHosts: [CheckResult] {
        cluster.pools.flatMap { $0.hosts + $0.spares }.map { name in
            let what = "the host \(name) is available to the cluster"
            guard let host = hosts.first(where: { $0.name == name }) else {
                return .failure(what, "it has not registered", hint: "start corbel-agent on it with a token")
            }
            if host.isRevoked {
                return .failure(
                    what, "it is revoked",
                    hint: "name another host, or clear spec.revoked if you have the machine back")
            }
            guard let other = host.consumerCluster, other != cluster.name else { return .ok(what) }
            return .failure(
                what, "it belongs to the cluster \(other)",
                hint: "a host can belong to only one cluster; name another host")
        }
    }
}

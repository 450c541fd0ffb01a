import ClusterControllers
import CorbelAPI
import Reports
import Revisions

/// Checks the pools, hosts and profiles in the spec of a new cluster.
struct SpecChecks {
    let input: PlanInput
    let hosts: [EdgeHost]
    /// The warnings of the cluster's resolution, or why it fails.
    var resolution: Result<[Finding], UserFacingError> = .success([])
    /// The preflight findings about an OS image or a Kubernetes image that the hub does not have.
    var missingImages: [Finding] = []

    private var cluster: EdgeCluster { input.cluster }

    var group: CheckGroup {
        CheckGroup(name: "spec of \(cluster.name)", checks: [pools, profiles] + images + hostAvailability)
    }

    private var images: [CheckResult] {
        missingImages.map { finding in
            let content = finding.reason == .imageMissing ? "operating system" : "Kubernetes"
            return .failure("the \(content) image is available", finding.message, hint: finding.remedy)
        }
    }

    private var pools: CheckResult {
        let name = "the pools are valid"
        let problems = PoolValidation.problems(of: cluster.pools)
        guard !problems.isEmpty else { return .ok(name) }
        return .failure(name, problems.map(\.description).joined(separator: "; "), hint: "correct spec.pools")
    }

    private var profiles: CheckResult {
        let name = "the profiles resolve to a revision"
        do {
            let warnings = try resolution.get().map(\.message)
            guard !warnings.isEmpty else { return .ok(name) }
            return .warning(
                name, warnings.joined(separator: "; "),
                hint: "correct the packs or the values of these layers")
        } catch {
            return .failure(name, error.message, hint: error.hint)
        }
    }

    private var hostAvailability: [CheckResult] {
        cluster.pools.flatMap { $0.hosts + $0.spares }.map { hostName in
            let name = "\(hostName) is available to the cluster"
            guard let host = hosts.first(where: { $0.name == hostName }) else {
                return .failure(name, "it has not registered", hint: "start corbel-agent on it with a token")
            }
            if host.isRevoked {
                return .failure(
                    name, "it is revoked",
                    hint: "use another host, or clear spec.revoked if the machine was recovered")
            }
            guard let other = host.consumerCluster, other != cluster.name else { return .ok(name) }
            return .failure(
                name, "it belongs to cluster \(other)",
                hint: "use another host")
        }
    }
}

import CorbelAPI
import Revisions

/// Rejects changes that a running cluster does not allow.
enum ContinuityChecks {
    /// - Parameter newestKubernetes: The newest version of Kubernetes on any host.
    static func problems(
        from running: ClusterRevision, newestKubernetes: SemanticVersion?, to layers: [LayerSource]
    ) -> [ProfileProblem] {
        replacedPack(.cni, .networkPackChanged, from: running, to: layers)
            + replacedPack(.csi, .storagePackChanged, from: running, to: layers)
            + kubernetesProblems(from: running, newest: newestKubernetes, to: layers)
    }

    private static func replacedPack(
        _ type: LayerType, _ reason: ProfileProblem.Reason, from running: ClusterRevision, to layers: [LayerSource]
    ) -> [ProfileProblem] {
        guard let old = running.layer(type)?.pack else { return [] }
        let new = layers.first { $0.layer.type == type }
        guard new?.layer.pack?.name != old else { return [] }
        let message =
            "cannot change the \(type.title) pack of an existing cluster, which is \(old): create another cluster "
            + "to use a different one"
        guard let new else {
            return [ProfileProblem(reason, field: "spec.profiles", message)]
        }
        return [problem(reason, new, value: new.layer.pack?.name, message)]
    }

    private static func kubernetesProblems(
        from running: ClusterRevision, newest: SemanticVersion?, to layers: [LayerSource]
    ) -> [ProfileProblem] {
        guard let new = layers.first(where: { $0.layer.type == .k8s }), let pack = new.layer.pack else { return [] }
        if let oldPack = running.layer(.k8s)?.pack, oldPack != pack.name {
            let message = "cannot change the Kubernetes distribution of an existing cluster, which is \(oldPack)"
            return [problem(.distributionChanged, new, value: pack.name, message)]
        }
        guard let from = SemanticVersion(running.kubernetesVersion), let to = SemanticVersion(pack.version) else {
            return []
        }
        // A cluster can go back to an earlier patch version, but not to an earlier minor version.
        if (to.major, to.minor) < (from.major, from.minor) {
            let message = "Kubernetes cannot be downgraded to an earlier minor version: the cluster runs \(from)"
            return [problem(.kubernetesDowngrade, new, value: pack.version, message)]
        }
        if let newest, (to.major, to.minor) < (newest.major, newest.minor) {
            let message =
                "Kubernetes cannot be downgraded: an unfinished update has upgraded hosts to \(newest); resume it, "
                + "or request another change with \(newest.major).\(newest.minor)"
            return [problem(.kubernetesDowngrade, new, value: pack.version, message)]
        }
        if to.major != from.major || to.minor > from.minor + 1 {
            let next = "\(from.major).\(from.minor + 1)"
            let message =
                "Kubernetes must be upgraded one minor version at a time: the cluster runs \(from), so \(next) "
                + "comes next"
            return [problem(.kubernetesMinorSkipped, new, value: pack.version, message)]
        }
        return []
    }

    private static func problem(
        _ reason: ProfileProblem.Reason, _ source: LayerSource, value: String?, _ message: String
    ) -> ProfileProblem {
        ProfileProblem(
            reason, profile: source.profile.title, layer: source.layer.name, value: value.map { .string($0) },
            field: "spec.layers[\(source.index)].pack", message)
    }
}

import APIMachinery
public import CorbelAPI
import Distributions

extension ResolvedRevision {
    /// Whether `spec.revert` has put this earlier content in place of what the cluster's profiles resolve to.
    public var isRevert: Bool { warnings.contains { $0.reason == .reverted } }

    /// Returns the content that a cluster requests: this one, unless `spec.revert` replaces it with an earlier one.
    ///
    /// - Parameters:
    ///   - revisions: The revisions of the cluster.
    ///   - running: The revision that the cluster runs.
    ///   - newestKubernetes: The newest Kubernetes version on any host.
    public func reverted(
        in cluster: EdgeCluster, among revisions: [ClusterRevision], running: ClusterRevision?,
        newestKubernetes: SemanticVersion?
    ) -> Resolution {
        guard let revert = cluster.revert else { return .resolved(self) }
        let digest = ClusterRevision(resolved: self, namespace: cluster.namespace, epoch: 0, sequence: 0).digest
        guard digest == revert.from else {
            guard running?.digest == revert.to, digest != revert.to else { return .resolved(self) }
            var ended = self
            ended.warnings.insert(.revertEnded, at: 0)
            return .resolved(ended)
        }
        guard let target = revisions.first(where: { $0.digest == revert.to }) else {
            return Self.refusal(of: revert, "must be the digest of a revision that the cluster still has")
        }
        // Admission checks who may choose these, and which snapshots that deletes.
        guard target.settings.backup == cluster.backup, target.settings.site.properties == cluster.siteProperties else {
            return Self.refusal(of: revert, "spec.site and spec.backup must be those of that revision")
        }
        if let problem = Self.problem(ofReturningTo: target, from: running, newestKubernetes) {
            return Self.refusal(of: revert, problem)
        }
        let message =
            "the cluster's profiles or settings still have a change that was reverted; correct them, or remove "
            + "spec.revert to try that change again"
        return .resolved(
            ResolvedRevision(spec: target.content, warnings: [Finding(.warns, .reverted, message: message)]))
    }

    private static func refusal(of revert: Revert, _ message: String) -> Resolution {
        .invalid([ProfileProblem(.revertImpossible, value: .string(revert.to), field: "spec.revert.to", message)])
    }

    /// Returns what only an update can change, but no revert.
    private static func problem(
        ofReturningTo target: ClusterRevision, from running: ClusterRevision?, _ newestKubernetes: SemanticVersion?
    ) -> String? {
        guard let running else { return nil }
        guard target.settings.caRotation >= running.settings.caRotation else {
            return "hosts cannot return from \(running.settings.caRotation.text) to earlier CAs and keys"
        }
        let newest = newestKubernetes.map { "\($0)" } ?? running.kubernetesVersion
        if let skew = VersionSkew.check(upgradeFrom: newest, to: target.kubernetesVersion).first {
            return "hosts cannot return from Kubernetes \(newest) to \(target.kubernetesVersion): \(skew.detail)"
        }
        let distribution = Distributions.named(target.distribution.rawValue)
        return distribution?.problems(changing: running.kubernetesValues, to: target.kubernetesValues).first?
            .description
    }
}

extension Finding {
    /// The warning of the first plan after a revert through `spec.revert`.
    public static let revertEnded = Finding(
        .warns, .revertEnded,
        message: "this change ends spec.revert, so it includes what was reverted and has not been corrected")
}

extension Resolution {
    /// The problems of an invalid resolution; otherwise empty.
    public var problems: [ProfileProblem] { if case .invalid(let problems) = self { problems } else { [] } }
}

extension Revert {
    /// Whether the revision with this name may be the revert's target.
    public func mayLead(to revision: String) -> Bool {
        !revision.isEmpty && self.to.hasPrefix("sha256:\(ObjectName.digest(ofRevision: revision))")
    }
}

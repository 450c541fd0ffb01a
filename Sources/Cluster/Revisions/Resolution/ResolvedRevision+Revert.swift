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
        let target = revisions.first { $0.digest == revert.to }
        guard digest == revert.from else {
            if digest == revert.to { return .resolved(self) }
            if let target, let reverted = revisions.first(where: { $0.digest == revert.update ?? revert.from }) {
                let layers = revert.layers ?? reverted.layerNames(differingFrom: target)
                return .resolved(undoing(layers, of: reverted, backTo: target, running: running))
            }
            var ended = self
            if running?.digest == revert.to { ended.warnings.insert(.revertEnded, at: 0) }
            return .resolved(ended)
        }
        guard let target else {
            return Self.refusal(of: revert, "must be the digest of a revision that the cluster still has")
        }
        // Admission checks who may choose these, and which snapshots that deletes.
        guard target.settings.backup == cluster.backup, target.settings.site.properties == cluster.siteProperties else {
            return Self.refusal(of: revert, "spec.site and spec.backup must be those of that revision")
        }
        if let problem = Self.problem(ofReturningTo: target, from: running, newestKubernetes) {
            return Self.refusal(of: revert, problem)
        }
        return .resolved(ResolvedRevision(spec: target.content, warnings: [Self.keptOut]))
    }

    private static let keptOut = Finding(
        .warns, .reverted,
        message: "a Secret, a host, a pack or an image tag still has a reverted change, which stays out of this cluster"
    )

    /// Returns the content without those parts of a reverted revision that can be exchanged by themselves.
    private func undoing(
        _ layers: [String], of reverted: ClusterRevision, backTo target: ClusterRevision, running: ClusterRevision?
    ) -> ResolvedRevision {
        let own = ClusterRevision(json: ["spec": spec.withWholeNumbersAsIntegers])
        var next = own
        var bringsBack = false
        for name in layers {
            let layer = { (revision: ClusterRevision?) in revision?.layers.first { $0.name == name } }
            // Other fields of a revision follow from the first two layers and from the images.
            if let bad = layer(reverted), let index = own.layers.firstIndex(of: bad), let earlier = layer(target),
                bad.type > .k8s, earlier.images == bad.images
            {
                next.layers[index] = earlier
            } else if layer(running) == layer(target), layer(own) != layer(target) {
                bringsBack = true
            }
        }
        for path in [["settings", "hosts"], ["settings", "userData"], ["imageDigests"]] {
            let merged = JSONValue.merging(
                from: reverted.spec[path: path], to: target.spec[path: path], into: own.spec[path: path],
                isAtomic: { old, _ in old["key"] != nil || old["name"] != nil })
            if merged != own.spec[path: path] { next.spec[path: path] = merged }
        }
        if next.spec["settings"] == [:] { next.spec["settings"] = nil }
        var result = self
        if next != own {
            result.spec = next.spec
            result.warnings.insert(Self.keptOut, at: 0)
        }
        if bringsBack { result.warnings.insert(.revertEnded, at: 0) }
        return result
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

extension ClusterRevision {
    /// Returns the names of the layers that differ, unless their charts only have another number of their release.
    public func layerNames(differingFrom other: ClusterRevision) -> [String] {
        Set((self.layers + other.layers).map { $0.name }).sorted().filter { name in
            let own = self.layers.first { $0.name == name }
            let theirs = other.layers.first { $0.name == name }
            guard let own, let theirs, own.releases != theirs.releases else { return own != theirs }
            return own.releases.map { $0.input } != theirs.releases.map { $0.input }
        }
    }
}

extension Finding {
    /// The warning of a plan that `spec.revert` cannot keep a reverted change out of.
    public static let revertEnded = Finding(
        .warns, .revertEnded,
        message:
            "this update brings back a change that was reverted, unless its Secret, host or pack has been corrected")
}

extension Resolution {
    /// The problems of an invalid resolution; otherwise empty.
    public var problems: [ProfileProblem] { if case .invalid(let problems) = self { problems } else { [] } }
}

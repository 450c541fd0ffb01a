import CorbelAPI
import Distributions

/// The rules of etcd's upgrade guides (https://etcd.io/docs/v3.6/upgrades/).
extension HostSoftware {
    /// From this minor version, kubeadm starts etcd with flags that etcd 3.5 does not have.
    private static let firstMinorWithoutEtcd35 = 36

    private var distribution: (any KubernetesDistribution)? { Distributions.named(revision.distribution.rawValue) }

    /// The value that selects etcd's version, in a message.
    private var etcdSetting: String { distribution?.etcdVersionValue?.joined(separator: ".") ?? "etcd's version" }

    /// The version that the members run; `nil` if it is not known.
    private var etcd: SemanticVersion? {
        let tag = distribution?.etcdVersionValue.flatMap { revision.kubernetesValues[path: $0]?.stringValue } ?? ""
        return SemanticVersion(firstIn: tag.isEmpty ? kubernetes?.etcd ?? "" : tag)
    }

    var etcdFindings: [Finding] {
        guard let etcd else { return [] }
        var findings: [Finding] = []
        if let version = kubernetesVersion, version.minor >= Self.firstMinorWithoutEtcd35,
            (etcd.major, etcd.minor) < (3, 6)
        {
            findings += Self.etcdFinding(
                .blocks, "Kubernetes \(version.series) cannot start etcd \(etcd)",
                remedy: "set \(etcdSetting) to a version from 3.6, or remove it")
        }
        if let tools = SemanticVersion(kubernetes?.etcdTools ?? ""), tools.series != etcd.series {
            findings += Self.etcdFinding(
                .warns, "the cluster will run etcd \(etcd), but restores will use the tools of etcd \(tools)",
                remedy: "build the Kubernetes image with etcd, etcdctl and etcdutl \(etcd.series)")
        }
        return findings
    }

    func etcdFindings(after running: HostSoftware) -> [Finding] {
        if let from = running.etcd, let to = etcd { return etcdFindings(from: from, to: to) }
        let mayChange = running.kubernetesVersion?.series != kubernetesVersion?.series || running.etcd != etcd
        guard mayChange, kubernetes != nil, case .etcd? = distribution?.datastore else { return [] }
        let rules = KubernetesRelease.etcdPrerequisites.map { "\($0.value) before \($0.key)" }.sorted().joined(
            separator: ", ")
        return Self.etcdFinding(
            .warns, "etcd's version may change, but the images do not show from which version to which",
            remedy: "check that etcd goes up at most one minor version, and that its members run at least \(rules)")
    }

    private func etcdFindings(from: SemanticVersion, to: SemanticVersion) -> [Finding] {
        if from.series == to.series {
            guard to < from else { return [] }
            return Self.etcdFinding(
                .warns, "etcd stays upgraded to \(from): only hosts that join later get \(to)",
                remedy: "to keep all members alike, set \(etcdSetting) to the tag of \(from)")
        }
        guard to.isOneMinor(after: from) else {
            return Self.etcdFinding(
                .blocks, "etcd cannot go from \(from) to \(to): it only goes up, one minor version at a time",
                remedy: "set \(etcdSetting) to a version of \(from.series) or of the next minor version")
        }
        let permanent = Self.etcdFinding(
            .warns, "etcd goes from \(from) to \(to), and stays upgraded on a host that rolls back",
            remedy: "keep a snapshot from before the update: restoring it is the only way back")
        guard let least = SemanticVersion(KubernetesRelease.etcdPrerequisites[to.series] ?? ""), from < least else {
            return permanent
        }
        return Self.etcdFinding(
            .risks, "etcd must run \(least) or later before its upgrade to \(to), but the cluster runs \(from)",
            remedy: "first set \(etcdSetting) to the tag of \(least), in an update of its own") + permanent
    }

    private static func etcdFinding(
        _ severity: Finding.Severity, _ message: String, remedy: String
    ) -> [Finding] {
        [Finding(severity, .etcdVersion, message: message, remedy: remedy)]
    }
}

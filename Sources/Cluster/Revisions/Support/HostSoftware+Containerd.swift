import CorbelAPI

/// The rules of https://containerd.io/releases/.
extension HostSoftware {
    /// The supported steps besides those to the next minor version: to containerd 2, and between long-term releases.
    private static let containerdShortcuts = [["1.6", "2.0"], ["1.7", "2.0"], ["1.7", "2.3"]]
    /// From this minor version, kubelet needs the CRI call `RuntimeConfig`, which containerd 1 lacks.
    private static let firstMinorWithoutContainerd1 = 38

    /// Whether the OS image is from a release of Corbel that starts no containerd of a Kubernetes image.
    private var predatesInventories: Bool { !revision.isAgentMode && os != nil && os?.programs == nil }

    /// The versions that hosts will run, each with where it comes from. Only hosts in agent mode can differ.
    private var containerds: [(version: SemanticVersion, source: String)] {
        guard let kubernetes, !predatesInventories else { return [] }
        var found: [(version: String?, source: String)] = [(os?.containerd, osTitle)]
        if revision.kubernetesImage != nil, kubernetes.containerd != nil {
            found = [(kubernetes.containerd, "the Kubernetes image")]
        } else if revision.isAgentMode {
            let byVersion = Dictionary(grouping: hosts) { $0.inventory.containerdVersion ?? "" }
            found = byVersion.sorted { $0.key < $1.key }.prefix(10).map { version, hosts in
                (version, hosts[0].name + (hosts.count > 1 ? " and \(hosts.count - 1) more" : ""))
            }
        }
        return found.compactMap { text, source in SemanticVersion(text ?? "").map { ($0, source) } }
    }

    var containerdFindings: [Finding] {
        if predatesInventories {
            let message =
                "\(osTitle) is from an earlier release of Corbel: hosts use its containerd, whose version is not "
                + "checked against Kubernetes \(revision.kubernetesVersion)"
            return [Finding(.warns, .containerdVersion, message: message, remedy: "build the OS image again")]
        }
        if os?.programs?.contains("containerd") == false {
            return [
                Finding(
                    .blocks, .containerdVersion, message: "\(osTitle) has no containerd, so its hosts run no pods",
                    remedy: "add the package containerd: a Kubernetes image brings neither its unit nor ctr")
            ]
        }
        return containerds.compactMap { finding(about: $0.version, from: $0.source) }
    }

    func containerdFindings(after running: HostSoftware) -> [Finding] {
        guard let from = running.containerds.map({ $0.version }).min(),
            let to = containerds.map({ $0.version }).min(), from.series != to.series, !to.isOneMinor(after: from),
            !Self.containerdShortcuts.contains([from.series, to.series])
        else { return [] }
        let effect = to < from ? "restarts all containers of each host" : "skips a minor version"
        return [
            Finding(
                .warns, .containerdVersion,
                message: "containerd \(from) to \(to) \(effect), and is not a step that its project supports",
                remedy: "go up one minor version at a time, or try the change at one site first")
        ]
    }

    /// A series that is newer than all recommended ones passes, since the table is not kept up for older Kubernetes.
    /// A Kubernetes without a recommendation needs at least what its predecessor needs.
    private func finding(about version: SemanticVersion, from source: String) -> Finding? {
        guard let minor = kubernetesVersion?.minor,
            let release = KubernetesRelease.all.last(where: { $0.minor <= minor && !$0.containerd.isEmpty })
        else { return nil }
        let firsts = release.containerd.compactMap { SemanticVersion($0) }
        guard let least = firsts.first(where: { $0.series == version.series }) ?? firsts.last, version < least else {
            return nil
        }
        let fails = version.major < 2 && minor >= Self.firstMinorWithoutContainerd1
        let verdict = fails ? "does not work with" : "is not recommended for"
        let recommended = release.containerd.map { "\($0)+" }.joined(separator: ", ")
        return Finding(
            fails ? .blocks : .warns, .containerdVersion,
            message: "containerd \(version) of \(source) \(verdict) Kubernetes 1.\(minor)",
            remedy: "build the Kubernetes image with one of containerd \(recommended)")
    }
}

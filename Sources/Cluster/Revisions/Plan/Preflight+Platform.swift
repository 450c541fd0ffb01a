import CorbelAPI

extension Preflight {
    static func unsupportedWitness(of cluster: EdgeCluster, with target: ClusterRevision) -> [Finding] {
        guard let witness = cluster.controlPlanePool?.witness, target.distribution != .kubeadm else { return [] }
        return [
            Finding(
                .blocks, .platformMismatch, host: witness, message: "\(witness) is a witness, which needs kubeadm",
                remedy: "remove `witness` from the pool of the control plane, or use kubeadm")
        ]
    }

    /// Returns why a host cannot run a revision. A host that has not reported its platform yet passes.
    static func platformMismatch(of host: EdgeHost, with target: ClusterRevision) -> Finding? {
        func finding(_ problem: String, remedy: String) -> Finding {
            Finding(
                .blocks, .platformMismatch, host: host.name, message: "\(host.name) \(problem)", remedy: remedy)
        }
        guard let architecture = host.inventory.architecture else { return nil }
        let path = host.inventory.installationPath
        if target.isAgentMode, path == nil {
            return finding(
                "runs one of Corbel's OS images, but the profile is for agent mode",
                remedy: "name an OS image in options.system.uri, or use a host in agent mode")
        }
        if !target.isAgentMode, path != nil {
            return finding(
                "is in agent mode, and cannot install an OS image",
                remedy: "set options.system.uri to \(AgentMode.systemURI), or use a host with one of Corbel's OS images"
            )
        }
        if target.distribution == .canonical, let path, path != AgentMode.defaultPath {
            return finding(
                "has a custom installation path, with which Canonical Kubernetes is not supported",
                remedy: "remove its agent, and install it again without --path")
        }
        if target.distribution == .canonical, architecture == .arm64 {
            return finding(
                "is an arm64 host, on which Canonical Kubernetes is not supported",
                remedy: "use an amd64 host, or another distribution")
        }
        guard !target.architectures.contains(architecture) else { return nil }
        let key = architecture == .arm64 ? "arm64Uri" : "uri"
        return finding(
            "is an \(architecture.rawValue) host, for which the profile lacks an image",
            remedy: "set \(key) for each image in the values of its layers (docs/how-to/use-arm64-hosts.md)")
    }
}

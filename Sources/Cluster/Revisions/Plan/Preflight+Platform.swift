import CorbelAPI

extension Preflight {
    /// Returns why a host cannot run a revision. A host that has not reported its platform yet passes.
    static func platformMismatch(of host: EdgeHost, with target: ClusterRevision) -> PreflightFinding? {
        func finding(_ problem: String, remedy: String) -> PreflightFinding {
            PreflightFinding(
                .blocks, .platformMismatch, host: host.name, message: "\(host.name) \(problem)", remedy: remedy)
        }
        guard let architecture = host.inventory.architecture else { return nil }
        if target.distribution == .canonical, architecture == .arm64 {
            return finding(
                "is an arm64 host, on which Canonical Kubernetes is not supported",
                remedy: "use an amd64 host, or another distribution")
        }
        guard !target.architectures.contains(architecture) else { return nil }
        let key = architecture == .arm64 ? "arm64Uri" : "uri"
        return finding(
            "is an \(architecture.rawValue) host, for which the profile lacks an image",
            remedy: "set options.system.\(key) and options.kubernetes.\(key) (docs/how-to/use-arm64-hosts.md)")
    }
}

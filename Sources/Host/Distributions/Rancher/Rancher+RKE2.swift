import CorbelAPI

extension Rancher {
    /// RKE2 (https://docs.rke2.io), which runs the control plane as static pods. It has no local-path provisioner, and
    /// ServiceLB only on request.
    static let rke2 = Rancher(
        name: "rke2", title: "RKE2", supervisorPort: 9345, hasStaticPods: true, firstVersions: ["1.26.4"],
        agentFlags: RancherFlags.agent.subtracting(RancherFlags.onlyK3s).union(RancherFlags.onlyRKE2),
        serverFlags: RancherFlags.server.subtracting(RancherFlags.onlyK3s).union(RancherFlags.onlyRKE2Server),
        defaults: ["cni": "none", "disable": ["rke2-ingress-nginx", "rke2-metrics-server"]], fixed: [:],
        firstServer: [:])
}

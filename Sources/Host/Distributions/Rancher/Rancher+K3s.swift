import CorbelAPI

extension Rancher {
    /// K3s (https://docs.k3s.io), which runs all components in one process.
    ///
    /// Its API server would listen on the port of the agent's balancer, so it needs a version with `apiserver-port`.
    static let k3s = Rancher(
        name: "k3s", title: "K3s", supervisorPort: NodeSpecification.apiServerPort, hasStaticPods: false,
        firstVersions: ["1.29.12", "1.30.8", "1.31.4"], agentFlags: RancherFlags.agent,
        serverFlags: RancherFlags.server,
        defaults: [
            "disable": ["local-storage", "metrics-server", "servicelb", "traefik"], "disable-network-policy": true,
        ],
        fixed: ["apiserver-port": 6447, "flannel-backend": "none"], firstServer: ["cluster-init": true])
}

import CorbelAPI

extension Rancher {
    /// RKE2 (https://docs.rke2.io), which runs the control plane as static pods. It has no local-path provisioner, and
    /// ServiceLB only on request.
    static let rke2 = Rancher(
        name: "rke2", title: "RKE2", supervisorPort: 9345, hasStaticPods: true, firstVersions: ["1.26.4"],
        agentFlags: RancherFlags.agent.subtracting(RancherFlags.onlyK3s).union(RancherFlags.onlyRKE2),
        serverFlags: RancherFlags.server.subtracting(RancherFlags.onlyK3s).union(RancherFlags.onlyRKE2Server),
        defaults: ["cni": "none", "disable": JSONValue(rke2Charts)], fixed: [:], firstServer: [:])

    /// The charts whose parts are layers in Corbel. A storage layer brings its own snapshot controller and CRDs.
    private static let rke2Charts = [
        "rke2-ingress-nginx", "rke2-metrics-server", "rke2-snapshot-controller", "rke2-snapshot-controller-crd",
        "rke2-snapshot-validation-webhook",
    ]
}

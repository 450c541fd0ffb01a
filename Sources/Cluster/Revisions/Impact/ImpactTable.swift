import CorbelAPI

/// The rules for values of the operating-system and Kubernetes layers: what hosts do when a value changes.
///
/// Hosts read only the values that have a rule here, whatever the distribution. If the module `HostAgent` comes to read
/// another one, it needs a rule.
enum ImpactTable {
    /// The first path that covers a value decides.
    private static let rules: [(layer: LayerType, path: String, rule: ImpactRule)] = [
        (
            .os, "stages.reconcile",
            ImpactRule(
                "os:stages.reconcile.*", .configReload, "a stage that runs regularly: hosts run it, nothing restarts")
        ),
        (
            .os, "stages",
            ImpactRule(
                "os:stages.*", .reboot, "a stage that runs when a host boots: hosts are drained and reboot one by one")
        ),
        (.k8s, "cluster.config.initConfiguration", FixedRule.joining),
        (.k8s, "cluster.config.joinConfiguration", FixedRule.joining),
        (.k8s, "cluster.config.kubeProxyConfiguration", FixedRule.creating),
        (
            .k8s, "cluster",
            ImpactRule(
                "k8s:cluster.*", .serviceRestart,
                "the configuration of Kubernetes: its components restart host by host, the control plane first")
        ),
    ]

    /// Returns the rule for a value of a layer.
    static func rule(for path: ValuePath, in layer: LayerType) -> ImpactRule {
        let dotted = path.dotted
        let row = rules.first { $0.layer == layer && (dotted == $0.path || dotted.hasPrefix("\($0.path).")) }
        return row?.rule ?? FixedRule.unused
    }
}

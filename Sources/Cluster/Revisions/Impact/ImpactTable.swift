import CorbelAPI
import Distributions

/// The rules for values of the operating-system and Kubernetes layers: what hosts do when a value changes.
///
/// A value without a rule has no effect. Every value of the OS layer that `HostAgent` reads needs a rule
/// here. The impacts are those of Palette's "Edge Cluster Upgrade Behavior". The resolver appends the stages of the
/// Kubernetes layer to those of the OS layer.
enum ImpactTable {
    /// The first matching rule applies.
    private static let osRules: [(path: String, rule: ImpactRule)] = [
        (
            "pack.persistentPaths",
            ImpactRule(
                "os:pack.persistentPaths", .reboot,
                "the persistent paths of all layers: hosts are drained and reboot one by one to mount them")
        ),
        (
            "stages.reconcile",
            ImpactRule(
                "os:stages.reconcile.*", .configReload,
                "a stage that runs regularly: hosts run it, nothing restarts; commands are never undone")
        ),
        (
            "stages",
            ImpactRule(
                "os:stages.*", .reboot,
                "a stage other than reconcile: hosts are drained and reboot one by one; commands are never undone")
        ),
    ]

    private static let metricsServer = ImpactRule(
        "k8s:metricsServer.*", .noOp, "a setting of the layer metrics-server, which shows the effect")

    private static let podSecurity = ImpactRule(
        "k8s:podSecurity.enforce", .serviceRestart,
        "the default Pod Security level: the API servers restart one by one, and check the pods created from then on")

    static func rule(forOSValue path: ValuePath) -> ImpactRule {
        osRules.first { covers($0.path, path) }?.rule ?? FixedRule.unused
    }

    static func rule(forKubernetesValue path: ValuePath, of distribution: Distribution) -> ImpactRule {
        if path.dotted == "pack.content.pinImages" { return FixedRule.imageDigest }
        if covers("metricsServer", path) { return metricsServer }
        if ["podSecurity", "podSecurity.enforce"].contains(path.dotted) { return podSecurity }
        let uses = Distributions.named(distribution.rawValue)?.valueUses ?? []
        guard let row = uses.first(where: { covers($0.path, path) }) else {
            return covers("cluster", path) ? FixedRule.clusterValue : FixedRule.unused
        }
        return switch row.use {
        case .join: FixedRule.joining
        case .certificateNames: FixedRule.certificateNames
        case .certificateRenewal: FixedRule.certificateRenewal
        case .reconfiguration:
            ImpactRule(
                "k8s:\(row.path).*", .serviceRestart,
                "the configuration of Kubernetes: its components restart host by host, the control plane first")
        }
    }

    private static func covers(_ prefix: String, _ path: ValuePath) -> Bool {
        path.dotted == prefix || path.dotted.hasPrefix("\(prefix).")
    }
}

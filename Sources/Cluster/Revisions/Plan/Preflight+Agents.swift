import CorbelAPI
import Distributions

/// Whether the agents that hosts run now can do what a change asks of them. ``HostSoftware`` checks the next agent.
extension Preflight {
    /// A host that has not reported its agent passes: it refuses a task that it does not understand.
    static func outdatedAgents(
        on hosts: [EdgeHost], for target: ClusterRevision, _ plan: UpdatePlan, of cluster: EdgeCluster,
        joining: Set<String>
    ) -> [Finding] {
        var needed = target.neededCapabilities.merging(
            EdgeCluster.definition.schema.capabilities(for: ["spec": cluster.spec])
        ) { $1 }
        if plan.fromRevision != nil { needed[.convergence] = plan.diff.changes.first(where: needsConvergence)?.path }
        let impacts = Dictionary(plan.hosts.map { ($0.name, $0.impact) }) { max($0, $1) }
        let changesAgent = plan.diff.changes.contains { $0.impact == .agentRestart }
        return hosts.compactMap { host -> Finding? in
            guard let impact = impacts[host.name], let agent = host.agent else { return nil }
            let joins = joining.contains(host.name) || plan.fromRevision == nil
            let images = target.forPool(plan.hosts.first { $0.name == host.name }?.poolID).systemImages
            let hasOtherOS = !images.allSatisfy { ImageDigest.of(reference: $0) == host.os.digest }
            let isReplaced = joins ? target.agentImage != nil || hasOtherOS : changesAgent || impact == .repave
            // A new host gets the cluster's agent before it joins. In a running cluster, the agent that leads has to
            // pass the whole revision on.
            let missing = needed.filter { !agent.has($0.key) && (!joins || !isReplaced || $0.key == .agentImages) }
            if let (capability, field) = missing.min(by: { $0.value < $1.value }) {
                return lack(of: capability, for: field, on: host, agent)
            }
            if joins, !isReplaced, cluster.siteNamespace != nil, !agent.has(.reservedNamespace) {
                return lack(of: .reservedNamespace, for: "a new host of this site", on: host, agent)
            }
            guard agent.skew() == .tooOld, !isReplaced else { return nil }
            return Finding(
                .risks, .agentVersionSkew, host: host.name,
                message: "\(host.name) runs the agent \(agent.version), which the hub \(CorbelVersion.current) does "
                    + "not support",
                remedy: "update the agent (docs/how-to/update-the-agents.md)")
        }
    }

    /// Earlier agents would ignore such a change, could not roll it back, or would delete what has to stay.
    private static func needsConvergence(_ change: PlanRecord.Change) -> Bool {
        let rules = [
            FixedRule.certificateNames, FixedRule.objectAmended, FixedRule.addOnDeleted, FixedRule.volumeKept,
            FixedRule.volumeSize,
        ]
        if change.ruleID == FixedRule.holderKept.id { return change.path.hasPrefix("manifests/Namespace ") }
        return rules.contains { $0.id == change.ruleID }
            || change.path.contains(/^cluster\.config\.(kubeProxyConfiguration|.*kubeletExtraArgs)/)
    }

    private static func lack(
        of capability: AgentCapability, for field: String, on host: EdgeHost, _ agent: AgentRelease
    ) -> Finding {
        let way =
            if capability != .agentImages {
                "first update the agents in an update of their own (docs/how-to/update-the-agents.md)"
            } else if host.inventory.installationPath != nil {
                "first run `corbel agent install` of this release on the host"
            } else {
                "first give the host an OS image that was built with this release"
            }
        return Finding(
            .blocks, .agentCapabilityMissing, host: host.name,
            message: "\(host.name) runs the agent \(agent.version), which lacks the capability "
                + "\(capability.rawValue) that \(field) needs",
            remedy: way + (alternatives[capability].map { "; until then, \($0)" } ?? ""))
    }

    private static let alternatives: [AgentCapability: String] = [
        .podSecurity: "set that value to privileged",
        .imageDigests: "set pack.content.pinImages to false in the values of the Kubernetes layer",
    ]
}

extension ClusterRevision {
    /// The capabilities that agents need for the revision, each with the path of a field that needs it.
    var neededCapabilities: [AgentCapability: String] {
        var needed = Self.definition.schema.capabilities(for: ["spec": spec])
        if PodSecurityLevel(values: self.kubernetesValues) != .privileged {
            needed[.podSecurity] = "the Kubernetes layer's podSecurity.enforce"
        }
        return needed
    }
}

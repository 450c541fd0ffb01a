import CorbelAPI

extension HostSoftware {
    private var agent: AgentRelease? { revision.agentImage == nil ? os?.agent : agentOfImage }

    /// Refuses the return to an agent that cannot lead the site any more.
    func agentFindings(after running: HostSoftware) -> [Finding] {
        guard running.agent?.has(.reservedNamespace) == true, let agent, !agent.has(.reservedNamespace) else {
            return []
        }
        return [
            Finding(
                .blocks, .agentCapabilityMissing,
                message: "the agent \(agent.version) cannot run a site that uses \(ObjectName.reservedNamespace)",
                remedy: "keep the newer agent with options.agent.uri (docs/how-to/update-the-agents.md)")
        ]
    }

    /// The problems of the agent that hosts run after the change.
    var agentFindings: [Finding] {
        guard let agent else { return [] }
        let title = "the agent \(agent.version) of " + (revision.agentImage == nil ? osTitle : "options.agent.uri")
        let hub = "the hub \(CorbelVersion.current)"
        let newer = "name a newer agent image in options.agent.uri (docs/how-to/update-the-agents.md)"
        var findings = revision.neededCapabilities.filter { !agent.has($0.key) }.sorted { $0.value < $1.value }.map {
            Finding(
                .blocks, .agentCapabilityMissing,
                message: "\(title) lacks the capability \($0.key.rawValue) that \($0.value) needs", remedy: newer)
        }
        switch agent.skew() {
        case .supported: break
        case .tooOld:
            findings.append(
                Finding(.blocks, .agentVersionSkew, message: "\(title) is too old for \(hub)", remedy: newer))
        case .tooNew:
            findings.append(
                Finding(
                    .blocks, .agentVersionSkew, message: "\(title) is newer than \(hub)",
                    remedy: "upgrade the hub first (docs/how-to/upgrade-the-hub.md)"))
        }
        guard let own = os?.agent.flatMap({ SemanticVersion($0.version) }),
            let chosen = SemanticVersion(agent.version), chosen < own
        else { return findings }
        return findings + [
            Finding(
                .warns, .agentVersionSkew, message: "\(title) replaces the newer agent \(own) of \(osTitle)",
                remedy: "remove options.agent from the values of the OS layer")
        ]
    }
}

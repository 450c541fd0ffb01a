import CorbelAPI

extension HostSoftware {
    /// The problems of the agent that hosts run after the change.
    var agentFindings: [Finding] {
        guard let agent = revision.agentImage == nil ? os?.agent : agentOfImage else { return [] }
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

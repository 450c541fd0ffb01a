import CorbelAPI

/// The response to `/version`. The version numbers are those of the Kubernetes release whose API this server follows;
/// the rest identifies Corbel.
struct ServerVersion: Sendable {
    /// Corbel's own version.
    var corbel: String

    static let major = "1"
    static let minor = "33"

    /// The response to `/version/corbel`: the agents that the hub supports, and the capabilities that it can use.
    var capabilities: JSONValue {
        [
            "version": .string(corbel), "agentVersions": JSONValue(AgentRelease.supportedSeries(ofHub: corbel)),
            "capabilities": JSONValue(AgentRelease.current.capabilities),
        ]
    }

    var json: JSONValue {
        [
            "major": .string(Self.major), "minor": .string(Self.minor),
            "gitVersion": .string("v\(Self.major).\(Self.minor).0+corbel-\(corbel)"), "gitCommit": "",
            "gitTreeState": "clean",
            "buildDate": "1970-01-01T00:00:00Z", "goVersion": "", "compiler": "swift",
            "platform": .string(Architecture.local.platform),
        ]
    }
}

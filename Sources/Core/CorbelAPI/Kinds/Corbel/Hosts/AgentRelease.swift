/// Something that not every agent can do. The fields that depend on it declare that with `.needs`, and a plan refuses
/// to send such a field to an agent that does not state the capability.
public enum AgentCapability: String, Sendable, Hashable, CaseIterable {
    /// The agent can be replaced by an agent image.
    case agentImages = "AgentImages"
    /// The agent has the API server enforce a default Pod Security level.
    case podSecurity = "PodSecurity"
    /// The agent finds its site's objects in the reserved namespace, and decrypts the Secrets there.
    case reservedNamespace = "ReservedNamespace"
    /// The agent keeps the container images of a revision by their digests.
    case imageDigests = "ImageDigests"
    /// The agent has its host drained before a restart, and takes part in the shutdown of its site.
    case disruptionRequests = "DisruptionRequests"
    /// The agent reads the further keys of netplan that MAAS, cloud-init and Ubuntu's installer write.
    case netplanKeys = "NetplanKeys"
    /// The agent gives each host the OS image and the values of its pool.
    case poolSettings = "PoolSettings"
    /// The agent changes kubelet's arguments, kube-proxy and the names in certificates, resizes volumes, and deletes
    /// only what a layer has created.
    case convergence = "Convergence"
    /// The agent changes its cluster's endpoint, and the address of a member.
    case renumbering = "Renumbering"
    /// The agent runs the layers' hooks when a host leaves.
    case hostRemovalHooks = "HostRemovalHooks"
    /// The agent backs up volumes, and restores them.
    case volumeBackups = "VolumeBackups"
}

/// The version and the capabilities of an agent, as `corbel-agent version -o json` prints them.
public struct AgentRelease: NestedObject {
    public final class Fields: Sendable {
        public let version = Field<String>("version", "The version of the agent.", .length(0...64))
        public let capabilities = Field<[String]>(
            "capabilities", "What the agent can do that earlier ones cannot.", .count(0...200), .each(.length(0...64)))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public init(version: String, capabilities: [String]) {
        json = [:]
        self.version = version
        self.capabilities = capabilities
    }

    /// The agent of this release.
    public static let current = AgentRelease(
        version: CorbelVersion.current, capabilities: AgentCapability.allCases.map(\.rawValue))

    /// Whether the agent states the capability.
    public func has(_ capability: AgentCapability) -> Bool { self.capabilities.contains(capability.rawValue) }

    /// How an agent's version relates to a hub's.
    public enum Skew: Sendable, Hashable {
        /// The agent is of the hub's minor version, or of the one before.
        case supported
        case tooOld
        /// The hub would drop the parts of the agent's reports that it does not know.
        case tooNew
    }

    /// Compares the agent with a hub. A version that cannot be parsed counts as too old.
    public func skew(toHub hubVersion: String = CorbelVersion.current) -> Skew {
        guard let agent = SemanticVersion(self.version), let hub = SemanticVersion(hubVersion) else { return .tooOld }
        if (agent.major, agent.minor) > (hub.major, hub.minor) { return .tooNew }
        return agent.major == hub.major && agent.minor >= hub.minor - 1 ? .supported : .tooOld
    }

    /// Returns the release series of the agents that a hub supports, such as `0.1` and `0.2`.
    public static func supportedSeries(ofHub hubVersion: String) -> [String] {
        guard let hub = SemanticVersion(hubVersion) else { return [] }
        return (max(0, hub.minor - 1)...hub.minor).map { "\(hub.major).\($0)" }.filter { $0 != "0.0" }
    }
}

extension Schema {
    /// Returns the capabilities that an agent needs for a value, each with the path of a field that needs it.
    public func capabilities(for value: JSONValue, at path: String = "") -> [AgentCapability: String] {
        var needed: [AgentCapability: String] = [:]
        if let capability { needed[capability] = path }
        for (key, member) in value.objectValue ?? [:] {
            guard let schema = properties[key] ?? additionalProperties?.schema else { continue }
            needed.merge(schema.capabilities(for: member, at: path.isEmpty ? key : "\(path).\(key)")) { min($0, $1) }
        }
        guard let element = items?.schema, element.type == .object else { return needed }
        for (index, member) in (value.arrayValue ?? []).enumerated() {
            needed.merge(element.capabilities(for: member, at: "\(path)[\(index)]")) { min($0, $1) }
        }
        return needed
    }
}

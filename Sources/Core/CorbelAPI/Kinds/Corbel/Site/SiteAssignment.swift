/// The site properties that the hub sends to one host. They contain the proxy's credentials, so they are no part of any
/// object.
public struct SiteAssignment: NestedObject {
    public final class Fields: Sendable {
        public let id = Field<String>("id", "Changes with the other fields, and when a user asks for another trial.")
        public let properties = Field<SiteProperties>("properties", "Those of the EdgeHost over those of its cluster.")
        public let clusterNetworks = Field<[String]>(
            "clusterNetworks", "The address ranges and the endpoint of the host's cluster, which need no proxy.")
        public let overlay = Field<OverlayInterface?>("overlay", "The host's interface in its cluster's overlay.")
        public let local = Field<SiteProperties>(
            "local", "Those from the local UI, which the host adds. They take precedence.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The annotation of an EdgeHost with which a user asks for another trial, by giving it a new value.
    public static let retryAnnotation = "corbel.dev/retry-site"

    /// Returns the properties that a host runs with, given those of its own user data.
    public func laid(over own: SiteProperties) -> SiteProperties {
        var result = laidForHub(over: own)
        if var proxy = result.proxy, proxy.isSet {
            proxy.noProxy += self.clusterNetworks
            result.proxy = proxy
        }
        return result
    }

    /// Returns the properties with which a host connects to its hub. They lack `clusterNetworks`, or a host in the
    /// hub's subnet would stop using the proxy when it joins a cluster.
    public func laidForHub(over own: SiteProperties) -> SiteProperties {
        self.local.laid(over: self.properties.laid(over: own))
    }

    /// Returns a new assignment from the hub with the local properties of the one before, except for those that the hub
    /// has given a new value: the later change counts.
    public func succeeding(_ previous: SiteAssignment) -> SiteAssignment {
        var local = previous.local
        for (key, value) in self.properties.json.objectValue ?? [:] where value != previous.properties.json[key] {
            local.json[key] = nil
        }
        var result = self
        result.local = local
        return result
    }
}

/// What a host has done with a ``SiteAssignment``.
public struct SiteOutcome: NestedObject {
    public final class Fields: Sendable {
        public let id = Field<String>("id", "The ID of the assignment.")
        public let result = Field<Result?>("result", "How the trial has ended.")
        public let message = Field<String>("message", "Why the properties are not in effect.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Result: String, CaseIterable, FieldValue {
        case applied = "Applied"
        /// The host has tried the properties, and has returned to the previous ones.
        case rolledBack = "RolledBack"
        /// The host has not tried the properties.
        case refused = "Refused"
    }
}

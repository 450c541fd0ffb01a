/// The site properties of one host, from the hub or from a revision. They contain the proxy's credentials, so they are
/// no part of any object.
public struct SiteAssignment: NestedObject {
    public final class Fields: Sendable {
        public let id = Field<String>(
            "id", "The name of the revision, or the ID from the hub. That is empty if there are no properties.")
        public let shared = Field<SiteProperties>("shared", "Those of the host's cluster.", .omitEmpty)
        public let own = Field<SiteProperties>("own", "Those of the EdgeHost. They take precedence.", .omitEmpty)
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

    /// The properties of the EdgeHost over those of its cluster.
    public var properties: SiteProperties { self.own.laid(over: self.shared) }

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
            for key in SiteProperties.linkKeys.contains(key) ? SiteProperties.linkKeys : [key] { local.json[key] = nil }
        }
        var result = self
        result.local = local
        return result
    }
}

/// The hub's record of the site properties that a host gets outside its cluster's updates: `EdgeHost.status.site`.
public struct SiteStatus: NestedObject {
    public final class Fields: Sendable {
        public let offered = Field<String?>("offered", "The ID of the last assignment that a task was created for.")
        public let task = Field<HostTask?>("task", "That task, until it has ended.")
        public let applied = Field<SiteSettings>(
            "applied", "The value of `spec.site` that the host has last confirmed.", .omitEmpty)
        public let isMember = Field<Bool>(
            "member", "Whether the host has joined a cluster, whose updates change its properties from then on.",
            .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }
}

/// A host's report on its site properties: `EdgeHost.status.siteReport`.
public struct SiteReport: NestedObject {
    public final class Fields: Sendable {
        public let id = Field<String>(
            "id", "The ID of the host's assignment. For a member, the one that it had when it joined.", .omitEmpty)
        public let isMember = Field<Bool>("member", "Whether the host is a member of a cluster.", .omitEmpty)
        public let local = Field<[String]>(
            "local", "The properties that the local UI has replaced.", .omitEmpty, .count(0...16))
        public let task = Field<HostTaskStatus?>("task", "The progress of the last task for site properties.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }
}

/// What a host has done with a ``SiteAssignment``.
public struct SiteOutcome: NestedObject {
    public final class Fields: Sendable {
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

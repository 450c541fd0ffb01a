/// A message that the hub pushes to a host. Each description starts with the types of message that have the field.
public struct SessionFormat: NestedObject {
    public final class Fields: Sendable {
        public let type = Field<MessageType?>("type", "The type. A host skips a message whose type it does not know.")
        public let heartbeatMilliseconds = Field<Int>(
            "heartbeatMilliseconds", "hello: how often the host sends heartbeats.")
        public let reconnectMilliseconds = Field<Int>(
            "reconnectMilliseconds", "hello: the period over which hosts reconnect.")
        public let outdated = Field<[Int]?>("outdated", "hello: which of the host's cached objects have changed.")
        public let resourceVersion = Field<String?>("resourceVersion", "host, changed: the version of the object.")
        public let task = Field<HostTask?>("task", "host: the standalone task or the repair.")
        public let restore = Field<RestoreRequest?>("restore", "host: the restore to prepare.")
        public let isFenced = Field<Bool>("fenced", "host: whether its cluster was restored without it.", .omitEmpty)
        public let move = Field<MoveState?>("move", "host: the move of its cluster.")
        public let requests = Field<[String: Request]?>("requests", "host: the users' requests, by their kinds.")
        public let kind = Field<String>("kind", "changed: the kind of the object.")
        public let namespace = Field<String>("namespace", "changed: its namespace.")
        public let name = Field<String>("name", "changed: its name.")
        public let digest = Field<String>("digest", "keys: the digest of the hub's announcements.")
        public let url = Field<String>("url", "url: where hosts should reach the hub from now on.")
        public let cluster = Field<String>("cluster", "connect: the cluster.")
        public let id = Field<String>("id", "connect, serve, dryRun: what the host responds to.")
        public let service = Field<Service>("service", "serve: what the user connects to.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum MessageType: String, CaseIterable, FieldValue {
        case hello, host, changed, resync, keys, url, connect, serve, dryRun
    }

    /// A user's request. Each description starts with the kinds of request that have the field.
    public struct Request: NestedObject {
        public final class Fields: Sendable {
            public let id = Field<String>("id", "All: what the host responds to.")
            public let expires = Field<Timestamp?>("expires", "All: when the hub stops delivering it.")
            public let response = Field<String?>("response", "All: the host's response, which only the hub stores.")
            public let sinceSeconds = Field<Int?>("sinceSeconds", "logs: how far back they go.")
            public let wantsSite = Field<Bool>("site", "site-state: always true.")
            public let bootID = Field<String?>("bootID", "restart, power-off, shutdown: the boot that ends.")
            public let isForced = Field<Bool>(
                "force", "restart, power-off: whether the host goes down at once.", .omitEmpty)
            public let shutdown = Field<SiteShutdown>("shutdown", "shutdown: its time limits.")
            public let isReset = Field<Bool>("reset", "reset: always true.")
            public let confirmedHost = Field<String?>("confirm", "erase: the name of the host.")
            public let replacement = Field<JSONValue?>(
                "replacement", "replace-key: the new key, with the signature of the old one.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// A service of the agent. That of the journal also has the parameters of the user's query.
    public struct Service: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String>("name", "The name of the service.")
            public let user = Field<String>("user", "shell: who opens it.")
            public let unit = Field<String>("unit", "start: the systemd unit.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}

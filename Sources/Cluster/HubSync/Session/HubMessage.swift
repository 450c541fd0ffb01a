public import CorbelAPI

/// What the hub pushes to a host. A session is the response to `GET` ``sessionPath``, with one message on each line.
///
///     {"type": "hello", "heartbeatMilliseconds", "reconnectMilliseconds", "outdated"?}
///     {"type": "host", "resourceVersion", "task"?, "restore"?, "fenced"?, "move"?, "requests"?}
///     {"type": "changed", "kind", "namespace", "name", "resourceVersion"?}
///     {"type": "resync"}
///     {"type": "keys", "digest"}
///     {"type": "connect", "cluster", "id"}
///     {"type": "serve", "id", "service"}
///     {"type": "dryRun", "id"}
///
/// A session starts with the first two. See `docs/decisions/sessions.md`.
public enum HubMessage: Sendable, Hashable {
    /// How often the host sends heartbeats, and over which period hosts spread their first attempts to reconnect.
    /// `outdated` has the positions of the request's ``CachedVersion``s that differ; `nil` stands for all.
    case hello(heartbeatInterval: Duration, reconnectWindow: Duration, outdated: [Int]? = nil)
    /// The host's EdgeHost has changed.
    case host(HostInstructions)
    /// Another object that the host may have read has changed. A deleted one has no version.
    case changed(ObjectKey, resourceVersion: String?)
    /// Anything that the host has read may have changed.
    case resync
    /// The hub has announced new keys. ``caPath`` has the list of announcements with this digest.
    case keys(digest: String)
    /// A user waits for a connection to the API server of the host's cluster.
    case connect(cluster: String, id: String)
    /// A user waits for a connection to a service of this host.
    case serve(HostService, id: String)
    /// The hub has objects for a dry run at the host's site, or needs the site's workloads.
    case dryRun(id: String)

    public static let sessionPath = "/registration/v1alpha1/session"
    /// A host sends an empty `POST` here, and gets 204.
    public static let heartbeatPath = "/registration/v1alpha1/heartbeat"
    /// Where anybody gets the hub's CA and its time.
    public static let caPath = "/registration/v1alpha1/ca"

    /// The kinds whose changes the hub reports. A host may cache no others.
    public static let reportedKinds = [
        EdgeHost.groupKind, EdgeCluster.groupKind, HostMachine.groupKind, ClusterUpdate.groupKind,
        ClusterRevision.groupKind, Secret.groupKind, CertificateSigningRequest.groupKind,
    ]

    /// Returns `nil` for a message that only a later release knows.
    public init?(json: JSONValue) {
        func text(_ field: String) -> String { json[field]?.stringValue ?? "" }
        func period(_ field: String) -> Duration { .milliseconds(min(max(json[field]?.intValue ?? 0, 100), 600_000)) }
        switch text("type") {
        case "hello":
            self = .hello(
                heartbeatInterval: period("heartbeatMilliseconds"), reconnectWindow: period("reconnectMilliseconds"),
                outdated: json["outdated"]?.arrayValue?.compactMap(\.intValue))
        case "host": self = .host(HostInstructions(json: json))
        case "changed":
            guard let kind = Self.reportedKinds.first(where: { $0.kind == text("kind") }) else { return nil }
            let key = ObjectKey(kind, namespace: text("namespace"), name: text("name"))
            self = .changed(key, resourceVersion: json["resourceVersion"]?.stringValue)
        case "resync": self = .resync
        case "keys": self = .keys(digest: text("digest"))
        case "connect": self = .connect(cluster: text("cluster"), id: text("id"))
        case "serve":
            guard let service = try? HostService(json: json["service"] ?? [:]) else { return nil }
            self = .serve(service, id: text("id"))
        case "dryRun": self = .dryRun(id: text("id"))
        default: return nil
        }
    }

    public var json: JSONValue {
        switch self {
        case .hello(let interval, let window, let outdated):
            var json: JSONValue = [
                "type": "hello", "heartbeatMilliseconds": JSONValue(Int(interval / .milliseconds(1))),
                "reconnectMilliseconds": JSONValue(Int(window / .milliseconds(1))),
            ]
            json["outdated"] = outdated.map { .array($0.map { JSONValue($0) }) }
            return json
        case .host(let instructions):
            var json = instructions.json
            json["type"] = "host"
            return json
        case .changed(let key, let version):
            var json: JSONValue = [
                "type": "changed", "kind": .string(key.kind.kind), "namespace": .string(key.namespace),
                "name": .string(key.name),
            ]
            json["resourceVersion"] = version.map { .string($0) }
            return json
        case .resync: return ["type": "resync"]
        case .keys(let digest): return ["type": "keys", "digest": .string(digest)]
        case .connect(let cluster, let id): return ["type": "connect", "cluster": .string(cluster), "id": .string(id)]
        case .serve(let service, let id): return ["type": "serve", "id": .string(id), "service": service.json]
        case .dryRun(let id): return ["type": "dryRun", "id": .string(id)]
        }
    }

    /// The message as a line of a session.
    public var line: [UInt8] { json.encoded + [UInt8(ascii: "\n")] }
}

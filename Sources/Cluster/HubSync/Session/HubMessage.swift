public import CorbelAPI

/// What the hub pushes to a host. A session is the response to `GET` ``sessionPath``, with one message on each line.
///
/// `SessionFormat` declares the fields. A session starts with `hello` and `host`. See `docs/decisions/sessions.md`.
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
    /// Hosts should reach the hub at this URL from now on.
    case url(String)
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
        func period(_ milliseconds: Int) -> Duration { .milliseconds(min(max(milliseconds, 100), 600_000)) }
        let sent = SessionFormat(json: json)
        switch sent.type {
        case .hello:
            self = .hello(
                heartbeatInterval: period(sent.heartbeatMilliseconds),
                reconnectWindow: min(period(sent.reconnectMilliseconds), ReconnectBackoff.longestWindow),
                outdated: sent.outdated)
        case .host: self = .host(HostInstructions(sent: sent))
        case .changed:
            guard let kind = Self.reportedKinds.first(where: { $0.kind == sent.kind }) else { return nil }
            let key = ObjectKey(kind, namespace: sent.namespace, name: sent.name)
            self = .changed(key, resourceVersion: sent.resourceVersion)
        case .resync: self = .resync
        case .keys: self = .keys(digest: sent.digest)
        case .url: self = .url(sent.url)
        case .connect: self = .connect(cluster: sent.cluster, id: sent.id)
        case .serve:
            guard let service = try? HostService(json: sent.service.json) else { return nil }
            self = .serve(service, id: sent.id)
        case .dryRun: self = .dryRun(id: sent.id)
        case nil: return nil
        }
    }

    public var json: JSONValue {
        var sent = SessionFormat()
        switch self {
        case .hello(let interval, let window, let outdated):
            sent.type = .hello
            sent.heartbeatMilliseconds = Int(interval / .milliseconds(1))
            sent.reconnectMilliseconds = Int(window / .milliseconds(1))
            sent.outdated = outdated
        case .host(let instructions): sent = instructions.message
        case .changed(let key, let version):
            sent.type = .changed
            sent.kind = key.kind.kind
            sent.namespace = key.namespace
            sent.name = key.name
            sent.resourceVersion = version
        case .resync: sent.type = .resync
        case .keys(let digest):
            sent.type = .keys
            sent.digest = digest
        case .url(let url):
            sent.type = .url
            sent.url = url
        case .connect(let cluster, let id):
            sent.type = .connect
            sent.cluster = cluster
            sent.id = id
        case .serve(let service, let id):
            sent.type = .serve
            sent.service = SessionFormat.Service(json: service.json)
            sent.id = id
        case .dryRun(let id):
            sent.type = .dryRun
            sent.id = id
        }
        return sent.json
    }

    /// The message as a line of a session.
    public var line: [UInt8] { json.encoded + [UInt8(ascii: "\n")] }
}

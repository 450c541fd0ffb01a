public import CorbelAPI
public import HubSync
public import ResourceClient

/// A user's request to one host, for its logs, the state of its site, a restart, a shutdown, a reset or its erasure.
///
/// A request is an annotation of the EdgeHost, which the hub pushes through the host's session. So it also reaches a
/// host whose cluster is down, or that has none.
///
/// The annotation is `corbel.dev/KIND`, and its value is a `SessionFormat.Request`.
public struct HostRequest: Sendable {
    /// The kinds of requests. A host runs one of each at a time.
    public enum Kind: String, Sendable, CaseIterable {
        case logs, restart, reset, erase
        case powerOff = "power-off"
        /// Of the whole site.
        case shutdown
        case siteState = "site-state"
        case replaceKey = "replace-key"

        fileprivate var annotation: String { "corbel.dev/\(rawValue)" }

        /// Whether the response is kept in a Secret, and not in the request.
        var respondsInSecret: Bool { self == .logs || self == .siteState }

        /// Whether the request is only for hosts outside a cluster.
        public var isDestructive: Bool { self == .reset || self == .erase }
        /// How many bytes of a response are kept. A Secret can contain 1 MiB.
        var responseLimit: Int { respondsInSecret ? 1_000_000 : 1000 }
    }

    /// How long a request lasts, unless its user chooses otherwise.
    public static let usualLifetime = Duration.seconds(900)

    public let kind: Kind
    private var content: SessionFormat.Request
    var json: JSONValue { content.json }

    /// Creates a request for the logs of the last `time`.
    ///
    /// - Parameters:
    ///   - id: A random string.
    ///   - expires: When the hub stops delivering the request.
    public static func logs(of time: Duration, id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.logs, id, expires) { $0.sinceSeconds = Int(time.components.seconds) }
    }

    /// Creates a request to a control-plane host for the nodes, workloads and events of its site.
    public static func siteState(id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.siteState, id, expires) { $0.wantsSite = true }
    }

    /// Creates a request to restart a host if its boot ID is still `bootID`. This makes the request idempotent.
    ///
    /// - Parameters:
    ///   - staysOff: Whether the host switches itself off instead.
    ///   - isForced: Whether it does so at once, without a `DisruptionRequest`.
    public static func restart(
        endingBoot bootID: String, staysOff: Bool = false, isForced: Bool = false, id: String, expires: Timestamp
    ) -> HostRequest {
        HostRequest(staysOff ? .powerOff : .restart, id, expires) {
            $0.bootID = bootID
            $0.isForced = isForced
        }
    }

    /// Creates a request to a control-plane host to shut its site down. It expires after two minutes.
    public static func shutdown(_ shutdown: SiteShutdown, endingBoot bootID: String, id: String) -> HostRequest {
        HostRequest(.shutdown, id, shutdown.startedAt + .seconds(120)) {
            $0.bootID = bootID
            $0.shutdown = shutdown
        }
    }

    /// Creates a request to remove Kubernetes from a host that no cluster has claimed, and to restart it.
    public static func reset(id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.reset, id, expires) { $0.isReset = true }
    }

    /// Creates a request to destroy the data of a host that no cluster has claimed. A host refuses another's name.
    public static func erase(confirming host: String, id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.erase, id, expires) { $0.confirmedHost = host }
    }

    /// Creates a request to trust another key for images.
    public static func replaceKey(_ replacement: ImageKeyReplacement, id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.replaceKey, id, expires) { $0.replacement = replacement.json }
    }

    private init(_ kind: Kind, _ id: String, _ expires: Timestamp, _ fill: (inout SessionFormat.Request) -> Void) {
        self.kind = kind
        content = SessionFormat.Request(with: fill)
        content.id = id
        content.expires = expires
    }

    fileprivate init?(_ kind: Kind, of host: EdgeHost) {
        guard let text = host.annotation(kind.annotation), let json = try? JSONValue(parsing: text),
            SessionFormat.Request(json: json).has(\.id)
        else { return nil }
        self.kind = kind
        content = SessionFormat.Request(json: json)
    }

    /// Distinguishes the request from earlier and later ones.
    public var id: String { content.id }

    /// The boot that a restart ends.
    public var bootID: String? { content.bootID }

    /// Whether the request is no longer delivered. A host that reconnects after days must not restart unexpectedly.
    public func hasExpired(at now: Timestamp) -> Bool {
        content.expires.map { $0 <= now } ?? true
    }

    /// The host's response: why it has failed, or empty after its logs or its reset. `nil` while it is pending.
    public internal(set) var response: String? {
        get { content.response }
        set { content.response = newValue }
    }

    /// The merge patch that writes the request into its EdgeHost, replacing an earlier one of its kind. A restart and
    /// a power-off also replace each other, since only one of them can end the boot.
    public var patch: JSONValue {
        var annotations: JSONValue = [kind.annotation: .string(json.encodedText)]
        if kind == .restart { annotations[Kind.powerOff.annotation] = JSONValue.null }
        if kind == .powerOff { annotations[Kind.restart.annotation] = JSONValue.null }
        return ["metadata": ["annotations": annotations]]
    }

    /// The merge patch that removes the request from its EdgeHost.
    var removal: JSONValue { ["metadata": ["annotations": [kind.annotation: .null]]] }
}

extension EdgeHost {
    /// The type of the Secrets with a host's logs and with the state of its site. The hub changes no other Secret.
    public static let logsType = "corbel.dev/host-logs"

    /// The Secret with the logs that the host has sent last, in the entry `logs`.
    public var logsKey: ObjectKey { responseKey(.logs) }

    /// Returns the Secret with the host's last response to a request of a kind.
    func responseKey(_ kind: HostRequest.Kind) -> ObjectKey {
        Secret.key(namespace: namespace, name: "\(name)-\(kind.rawValue)")
    }

    /// Returns the last request of a kind; `nil` if there is none.
    public func request(_ kind: HostRequest.Kind) -> HostRequest? { HostRequest(kind, of: self) }

    /// Returns the requests that the host has not responded to. A cluster's claim suspends a reset.
    func pendingRequests(at now: Timestamp) -> [HostRequest] {
        HostRequest.Kind.allCases.compactMap(request).filter { $0.response == nil && !$0.hasExpired(at: now) }
            .filter { !$0.kind.isDestructive || consumerCluster == nil }
    }
}

extension ResourceClient {
    /// Returns the logs that a host has sent last; `nil` if they have been deleted.
    public func logs(of host: EdgeHost) async throws -> String? { try await response(to: .logs, of: host) }

    /// Returns the logs or the state of the site that a host has sent last; `nil` if they have been deleted.
    public func response(to kind: HostRequest.Kind, of host: EdgeHost) async throws -> String? {
        let secret = try await find(host.responseKey(kind)).map { Secret($0) }
        return secret?.encodedData["logs"].flatMap(Base64.decode).map { String(repairing: $0) }
    }
}

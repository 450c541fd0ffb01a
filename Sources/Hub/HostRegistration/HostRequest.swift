public import CorbelAPI
public import HubSync
public import ResourceClient

/// A user's request to one host, for its logs, the state of its site, a restart, a reset or its erasure.
///
/// A request is an annotation of the EdgeHost, which the hub pushes through the host's session. So it also reaches a
/// host whose cluster is down, or that has none.
///
///     corbel.dev/logs        {"id", "expires", "sinceSeconds", "response"?}
///     corbel.dev/site-state  {"id", "expires", "site", "response"?}
///     corbel.dev/restart     {"id", "expires", "bootID", "response"?}
///     corbel.dev/reset       {"id", "expires", "reset", "response"?}
///     corbel.dev/erase       {"id", "expires", "confirm", "response"?}
///     corbel.dev/replace-key {"id", "expires", "replacement", "response"?}
public struct HostRequest: Sendable {
    /// The kinds of requests. A host runs one of each at a time.
    public enum Kind: String, Sendable, CaseIterable {
        case logs, restart, reset, erase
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
    private(set) var json: JSONValue

    /// Creates a request for the logs of the last `time`.
    ///
    /// - Parameters:
    ///   - id: A random string.
    ///   - expires: When the hub stops delivering the request.
    public static func logs(of time: Duration, id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.logs, id, expires, "sinceSeconds", .integer(time.components.seconds))
    }

    /// Creates a request to a control-plane host for the nodes, workloads and events of its site.
    public static func siteState(id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.siteState, id, expires, "site", true)
    }

    /// Creates a request to restart a host if its boot ID is still `bootID`. This makes the request idempotent.
    public static func restart(endingBoot bootID: String, id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.restart, id, expires, "bootID", .string(bootID))
    }

    /// Creates a request to remove Kubernetes from a host that no cluster has claimed, and to restart it.
    public static func reset(id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.reset, id, expires, "reset", true)
    }

    /// Creates a request to destroy the data of a host that no cluster has claimed. A host refuses another's name.
    public static func erase(confirming host: String, id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.erase, id, expires, "confirm", .string(host))
    }

    /// Creates a request to trust another key for images.
    public static func replaceKey(_ replacement: ImageKeyReplacement, id: String, expires: Timestamp) -> HostRequest {
        HostRequest(.replaceKey, id, expires, "replacement", replacement.json)
    }

    private init(_ kind: Kind, _ id: String, _ expires: Timestamp, _ field: String, _ value: JSONValue) {
        self.kind = kind
        json = ["id": .string(id), "expires": .string(expires.rfc3339), field: value]
    }

    fileprivate init?(_ kind: Kind, of host: EdgeHost) {
        guard let text = host.annotation(kind.annotation), let json = try? JSONValue(parsing: text),
            json["id"]?.stringValue != nil
        else { return nil }
        self.kind = kind
        self.json = json
    }

    /// Distinguishes the request from earlier and later ones.
    public var id: String { json["id"]?.stringValue ?? "" }

    /// The boot that a restart ends.
    public var bootID: String? { json["bootID"]?.stringValue }

    /// Whether the request is no longer delivered. A host that reconnects after days must not restart unexpectedly.
    public func hasExpired(at now: Timestamp) -> Bool {
        json["expires"]?.stringValue.flatMap(Timestamp.init(rfc3339:)).map { $0 <= now } ?? true
    }

    /// The host's response: why it has failed, or empty after its logs or its reset. `nil` while it is pending.
    public internal(set) var response: String? {
        get { json["response"]?.stringValue }
        set { json["response"] = newValue.map { .string($0) } }
    }

    /// The merge patch that writes the request into its EdgeHost, replacing an earlier one of its kind.
    public var patch: JSONValue { ["metadata": ["annotations": [kind.annotation: .string(json.encodedText)]]] }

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

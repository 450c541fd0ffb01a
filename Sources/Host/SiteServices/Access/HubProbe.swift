public import APIServer
import CorbelAPI
import Effects
public import HostStateMachine
import HostStorage

/// Finds out whether the control-plane hosts of the site reach the hub. If they do and a new OS image does not, the
/// system is at fault.
public struct HubProbe: Sendable {
    /// Where a host tells its neighbours whether it reaches the hub, on the port of its cache.
    private static let path = "/hub"

    let access: SiteAccess

    public init(access: SiteAccess) {
        self.access = access
    }

    /// Returns whether a neighbour reaches the hub; `nil` if none responds, or if there is none.
    public func neighbourReachesHub() async -> Bool? {
        guard var identity = try? await access.peerIdentity() else { return nil }
        identity.retriesConnections = false
        guard let client = try? access.effects.httpClient(identity) else { return nil }
        let servers = await access.directory.otherServers()
        return await withTaskGroup(of: Bool?.self) { group in
            for address in servers.map(\.host) { group.addTask { try? await Self.query(address, through: client) } }
            var result: Bool?
            for await case let reaches? in group { result = result == true || reaches }
            return result
        }
    }

    private static func query(_ address: String, through client: any HTTPClient) async throws -> Bool? {
        let url = "https://\(SocketEndpoint(host: address, port: SiteDirectory.peerPort))\(path)"
        let response = try await client.send(HTTPRequest("GET", url, timeout: .seconds(3)), limit: 1 << 12)
        return try JSONValue(parsing: response.body)["reachable"]?.boolValue
    }

    /// Responds to the probes of neighbours, and passes all other requests on.
    public struct Handler: RequestHandler {
        let others: any RequestHandler
        let reachability: @Sendable () async -> HealthSignal

        public init(others: any RequestHandler, reachability: @escaping @Sendable () async -> HealthSignal) {
            self.others = others
            self.reachability = reachability
        }

        public func handle(_ request: APIRequest) async -> APIResponse {
            guard request.path == HubProbe.path, !request.user.isAnonymous else { return await others.handle(request) }
            let signal = await reachability()
            let body: JSONValue = ["reachable": signal == .unknown ? .null : .bool(signal == .healthy)]
            return .document(.init(body: body.encoded))
        }
    }
}

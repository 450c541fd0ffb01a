public import CorbelAPI
public import Effects

extension KubeClient {
    /// The two ends of a connection to a site. The raw value is the method of the request that opens it.
    public enum ConnectionEnd: String, Sendable {
        case user = "POST"
        case host = "GET"
    }

    /// Opens one end of a connection between a user and the API server of a cluster, which the hub relays.
    ///
    /// A user gets a connection once a host has opened its end. All later hosts get `conflict`.
    ///
    /// - Parameter target: An EdgeCluster or, for a host's end of one of its services, its EdgeHost.
    /// - Parameter id: For a user, a random identifier that it has not used before; for a host, the one from the hub.
    public func connect(
        _ end: ConnectionEnd, to target: ObjectKey, id: String
    ) async throws -> ByteConnection {
        let kind = target.kind == EdgeHost.groupKind ? "hosts" : "clusters"
        return try await connect(end, at: "/connections/v1alpha1/\(kind)/\(target.namespace)/\(target.name)", id: id)
    }

    /// Opens one end of any connection that the hub relays, such as a shell.
    public func connect(
        _ end: ConnectionEnd, at path: String, parameters: [(name: String, value: String)] = [], id: String
    ) async throws -> ByteConnection {
        let query = [("id", id)]
        let address = url(path, parameters.map { ($0.name, $0.value) } + query)
        let opening = HTTPRequest(end.rawValue, address, headers: headers, timeout: .seconds(60))
        let stream = try await httpClient.open(opening)
        guard stream.status == 200 else {
            throw Self.error(status: stream.status, body: try await LineReader(stream.body).body(limit: 64 << 10))
        }
        // The other side may be slow to read the bytes.
        let sending = HTTPRequest(
            "POST", url("/connections/v1alpha1/bytes", query),
            headers: headers + [HTTPRequest.Header("Content-Type", "application/octet-stream")], timeout: .seconds(120))
        return ByteConnection(received: stream.body) { [httpClient] bytes in
            var request = sending
            request.body = bytes
            let response = try await httpClient.send(request, limit: 64 << 10)
            if response.status == 410 { return false }
            guard response.status == 200 else { throw Self.error(status: response.status, body: response.body) }
            return true
        }
    }
}

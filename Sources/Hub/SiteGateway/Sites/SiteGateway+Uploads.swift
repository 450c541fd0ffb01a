import APIServer
import CorbelAPI
import Effects
import History
import Networking

/// Uploads to the Containerized Data Importer (CDI) of a site. The hub stores nothing of them.
///
/// CDI takes its token in the header `Authorization`, which the API server's proxy removes. So the request goes through
/// a forwarded port, as with `kubectl port-forward`.
extension SiteGateway {
    private static let uploadPort = 8443

    /// Passes the request's body on to a DataVolume that waits for an upload.
    func upload(to name: String, in namespace: String, _ request: APIRequest, at site: Site) async throws -> APIResponse
    {
        try site.requireAdministrator()
        guard let body = request.streamedBody else {
            throw StatusError(.badRequest, "only the console can upload here; use `virtctl image-upload`")
        }
        let forwarding = Self.target(
            try await uploadProxy(at: site) + ["portforward"], [("ports", "\(Self.uploadPort)")])
        let token = try await uploadToken(for: name, in: namespace, at: site)
        let tunnel = try await tunnels.tunnel(to: site)
        let checked: APIRequest.StreamedBody = { [check = check(of: site)] in
            if let refusal = await check(request.user) { throw refusal }
            return try await body()
        }
        let response = try await Self.withForwardedPort(forwarding, through: tunnel) { port in
            try await Self.post(checked, with: token, toPort: port)
        }
        guard response.status != 503 || !response.body.isEmpty else {
            throw StatusError(.conflict, "another upload to this volume is still running; try again when it has ended")
        }
        guard response.status == 200 else {
            let reason = String(repairing: response.body.prefix(600))
            throw StatusError(.invalid, "CDI has refused the file with status \(response.status): \(reason)")
        }
        cache.markOutdated(site)
        timeline.record(actionOf: site.user, "uploaded the DataVolume \(namespace)/\(name)", in: site.cluster.key)
        return .document(.init(body: JSONValue.object([:]).encoded))
    }

    /// Returns the path of a pod. Anybody can label one, so only the namespace that serves CDI's API is searched.
    private func uploadProxy(at site: Site) async throws -> [String] {
        let service = try await json(
            "GET", "/apis/apiregistration.k8s.io/v1/apiservices/v1beta1.upload.cdi.kubevirt.io", at: site)
        let pods = ["api", "v1", "namespaces", service["spec", "service", "namespace"]?.stringValue ?? "cdi", "pods"]
        let list = try await json(
            "GET", Self.target(pods, [("labelSelector", "cdi.kubevirt.io=cdi-uploadproxy")]), at: site)
        guard let pod = list["items"]?.arrayValue?.map({ Pod(json: $0) }).first(where: { $0.isReady && !$0.isDeleting })
        else { throw StatusError(.serviceUnavailable, "no pod of the Deployment cdi-uploadproxy is ready") }
        return pods + [pod.name]
    }

    private func uploadToken(for name: String, in namespace: String, at site: Site) async throws -> String {
        let path = ["apis", "upload.cdi.kubevirt.io", "v1beta1", "namespaces", namespace, "uploadtokenrequests"]
        let request: JSONValue = [
            "apiVersion": "upload.cdi.kubevirt.io/v1beta1", "kind": "UploadTokenRequest",
            "metadata": ["name": .string(name)], "spec": ["pvcName": .string(name)],
        ]
        return try await json("POST", Self.target(path), request, at: site)["status", "token"]?.stringValue ?? ""
    }

    private func json(
        _ method: String, _ target: String, _ body: JSONValue? = nil, at site: Site
    ) async throws
        -> JSONValue
    {
        let headers = [("accept", "application/json"), ("content-type", "application/json")]
        let response = try await send(method, target, headers: headers, body: body?.encoded ?? [], to: site)
        guard response.status < 300,
            let json = try? JSONValue(parsing: response.body, limits: JSONLimits(bytes: 1 << 20))
        else {
            throw StatusError(
                .serviceUnavailable, "CDI is not available: \(method) \(target) has the status \(response.status)")
        }
        return json
    }

    private static func post(
        _ body: @escaping APIRequest.StreamedBody, with token: String, toPort port: Int
    ) async throws -> HTTPResponse {
        // The API server, which is verified, has chosen the other end.
        var identity = ClientIdentity()
        identity.verifiesServer = false
        let client = try TLSHTTPClient(
            identity, connectTimeout: .seconds(30), usesHTTP2: false, retriesConnections: false)
        // With this path, CDI responds before it converts the image.
        let request = HTTPRequest(
            "POST", "https://127.0.0.1:\(port)/v1beta1/upload-async",
            headers: [HTTPRequest.Header("Authorization", "Bearer \(token)")], timeout: .seconds(24 * 3600))
        // The client reads in a task of its own, which could outlive the user's request.
        let (chunks, end) = (BytePipe(), Signal())
        let next: APIRequest.StreamedBody = {
            let chunk = await chunks.next()
            guard chunk != nil || end.isSent else { throw CancellationError() }
            return chunk
        }
        let feed: @Sendable () async throws -> HTTPResponse = {
            defer { chunks.close() }
            while let chunk = try await body() {
                guard await chunk.isEmpty ? true : chunks.send(chunk) else { throw CancellationError() }
            }
            end.send()
            chunks.close()
            await Signal().wait()
            throw CancellationError()
        }
        let post: @Sendable () async throws -> HTTPResponse = {
            do {
                return try await client.use { try await $0.send(request, streaming: next, limit: 1 << 20) }
            } catch is StatusError {
                throw StatusError(
                    .serviceUnavailable,
                    "the upload has ended early: the link to the site broke, or the file does not fit its volume")
            }
        }
        return try await firstResult(of: [post, feed])
    }

    /// Calls `body` with a port of 127.0.0.1 whose one connection leads to a port of a pod.
    private static func withForwardedPort(
        _ target: String, through tunnel: SiteTunnels.Tunnel,
        _ body: @escaping @Sendable (Int) async throws -> HTTPResponse
    ) async throws -> HTTPResponse {
        defer { withExtendedLifetime(tunnel) {} }
        return try await WebSocketClient.connect(
            to: tunnel.server, target: target, subprotocol: "v4.channel.k8s.io", identity: tunnel.identity
        ) { socket in
            let connection = ForwardedPort(socket).connection
            return try await SocketRelay.accept({ connection }, during: body)
        }
    }
}

/// Kubernetes' protocol for one forwarded port. A message starts with its channel: 0 for data, and 1 for errors. The
/// first message of each channel has only the port's number.
private actor ForwardedPort {
    private let socket: ByteConnection
    private var hasSeenNumber = false

    init(_ socket: ByteConnection) { self.socket = socket }

    nonisolated var connection: ByteConnection {
        ByteConnection(received: AsyncThrowingStream(unfolding: { try await self.next() })) { [socket] bytes in
            try await socket.send([0] + bytes)
        }
    }

    private func next() async throws -> [UInt8]? {
        for try await message in socket.received where message.first == 0 && message.count > 1 {
            if hasSeenNumber { return Array(message.dropFirst()) }
            hasSeenNumber = true
        }
        return nil
    }
}

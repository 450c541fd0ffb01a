import APIServer
import CorbelAPI
import Effects
import HubSync
import ResourceClient

extension RegistrationHandler {
    /// How long a registration waits for its approval before the host has to send it again. Load balancers close
    /// connections that are idle for much longer.
    private static let approvalHoldTime = Duration.seconds(50)

    /// Responds with the messages for a host, for as long as its session lasts.
    func openSession(_ request: APIRequest) async throws -> APIResponse {
        let user = request.user
        // The certificate of a deleted EdgeHost must not end the session of its successor.
        let (identity, host) = try await authorizedHost(of: user, mayLag: true)
        let session = sessions.open(identity.key, as: user, from: Int64(host.resourceVersion) ?? 0)
        await monitor.receiveHeartbeat(from: identity)
        // The session misses no change after these reads: the cache and the session's feed follow the same stream.
        sessions.update(try await authorizedHost(of: user, mayLag: true).1)
        let hello = HubMessage.hello(
            heartbeatInterval: monitor.interval, reconnectWindow: ReconnectBackoff.window(forHosts: monitor.hostCount),
            outdated: try await outdatedVersions(in: request, of: identity))
        return .stream(contentType: "application/jsonl") { writer in
            defer { session.end() }
            writer.whenDisconnected(session.end)
            try await writer.write([hello.line])
            if let keyAnnouncements { try await writer.write([HubMessage.keys(digest: keyAnnouncements).line]) }
            if let hostURL { try await writer.write([HubMessage.url(hostURL).line]) }
            for await message in session.messages { try await writer.write([message.line]) }
        }
    }

    /// Returns the positions of those ``CachedVersion``s in a request that the host has to read again.
    private func outdatedVersions(in request: APIRequest, of host: HostIdentity) async throws -> [Int]? {
        let texts = request.query.filter { $0.name == CachedVersion.parameter }.map { $0.value }
        guard (1...CachedVersion.limit).contains(texts.count) else { return nil }
        var outdated: [Int] = []
        var checked: Set<[String]> = []
        for (position, text) in texts.enumerated() {
            if let cached = CachedVersion(text), checked.insert([cached.kind.kind, cached.name]).inserted,
                try await isCurrent(cached, for: request.user, in: host.namespace)
            {
                continue
            }
            outdated.append(position)
        }
        return outdated
    }

    /// What the host may not read is never current, so it learns no more than from a read.
    private func isCurrent(_ cached: CachedVersion, for user: UserInfo, in project: String) async throws -> Bool {
        guard let definition = ResourceRegistry.hub[cached.kind] else { return false }
        let namespace = definition.isNamespaced ? project : ""
        let read = RequestAttributes(
            user: user, verb: cached.name.isEmpty ? "list" : "get", resource: definition.groupResource,
            namespace: namespace, name: cached.name)
        guard await authorizer.allows(read) else { return false }
        let key = ObjectKey(cached.kind, namespace: namespace, name: cached.name)
        let stored =
            try await cached.name.isEmpty
            ? authorizer.objects.list(definition, namespace: namespace)
            : [authorizer.objects.find(key)].compactMap(\.self)
        guard let stored else { return false }
        var visible: [Unstructured] = []
        for object in stored where await authorizer.maySee(object, user: user) { visible.append(object) }
        return CachedVersion(cached.kind, name: cached.name, objects: visible) == cached
    }

    /// Receives the heartbeat of a host without a session at this hub, such as one that tries new network settings.
    func heartbeat(_ user: UserInfo) async throws -> APIResponse {
        await monitor.receiveHeartbeat(from: try await authorizedHost(of: user, mayLag: true).0)
        return .document(.init(status: 204, body: []))
    }

    /// Returns when a user may have decided about a host, or after a while.
    func waitForApproval(of host: EdgeHost) async throws {
        try await sessions.pending.withSignal(for: host.key) { signal in
            guard try await client.find(host.key)?.resourceVersion == host.resourceVersion else { return }
            try await runTogether([signal.wait, { try await time.sleep(for: Self.approvalHoldTime) }])
        }
    }
}

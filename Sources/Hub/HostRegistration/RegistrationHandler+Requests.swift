import APIServer
import CorbelAPI
import Effects
import ResourceClient

/// Users' requests to hosts, and their responses.
extension RegistrationHandler {
    /// Records a host's response to a pending request.
    func receiveResponse(_ body: JSONValue, _ user: UserInfo) async throws -> APIResponse {
        let (_, host) = try await authorizedHost(of: user)
        guard let id = body["id"]?.stringValue, let sent = body["text"]?.stringValue else {
            throw StatusError(.badRequest, "id and text: both are required")
        }
        // A stolen host cannot store anything that no user has requested.
        guard var request = host.pendingRequests(at: time.now).first(where: { $0.id == id }) else {
            throw StatusError(.conflict, "id: no request \"\(id.prefix(80))\" to this host is pending")
        }
        let text = String(repairing: sent.utf8.prefix(request.kind.responseLimit))
        if request.kind.respondsInSecret { try await store(text, in: host.responseKey(request.kind), of: host, user) }
        request.response = request.kind.respondsInSecret ? "" : text
        try await client.replace(request, of: host, by: request.patch)
        return .document(.init(body: JSONValue.object([:]).encoded))
    }

    /// Stores a host's logs and replaces its earlier ones. They are in a Secret because programs may log anything.
    private func store(_ logs: String, in key: ObjectKey, of host: EdgeHost, _ user: UserInfo) async throws {
        var secret = Secret(namespace: host.namespace, name: key.name)
        secret.type = EdgeHost.logsType
        secret.ownerReferences = [OwnerReference(to: host, isController: false)]
        secret.json["data"] = ["logs": .string(Base64.encode(Array(logs.utf8)))]
        try budget.spend(on: secret.json, by: user.name)
        _ = try await client.apply(Unstructured(secret), by: "registration", force: true)
    }
}

extension ResourceClient {
    /// Patches the EdgeHost, unless another request has replaced this one.
    func replace(_ request: HostRequest, of host: EdgeHost, by patch: JSONValue) async throws {
        _ = try await amend(host.key, by: "registration") { current in
            EdgeHost(current).request(request.kind)?.id == request.id ? patch : nil
        }
    }
}

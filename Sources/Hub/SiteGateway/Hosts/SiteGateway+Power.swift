import APIMachinery
import APIServer
import CorbelAPI
import Effects
import HostRegistration
import HubSync
import ResourceClient

/// What a neighbour does for a host that may be off, or have nothing on its disk.
extension SiteGateway {
    func power(
        _ parameters: JSONValue, of host: EdgeHost, _ request: APIRequest,
        check: @escaping SiteConnectionHandler.AccessCheck
    ) async throws -> APIResponse {
        var order = try PowerRequest(json: parameters)
        guard let bmc = host.bmc, let name = bmc.credentialsFrom?.name else {
            throw StatusError(
                .conflict, "\(host.name) has no BMC; set spec.bmc of its EdgeHost, or use `corbel host shutdown`")
        }
        let cluster = try await cluster(of: host)
        if let blocker = order.blocker(for: host, in: cluster) { throw StatusError(.conflict, blocker) }
        // The control plane has the credentials anyway, but any other host learns them. And whoever chooses what a
        // server boots is root there.
        let via = parameters["via"]?.stringValue
        if via != nil || order.action == .install {
            let attributes = RequestAttributes(
                user: request.user, verb: "get", resource: Secret.definition.groupResource,
                namespace: host.namespace, name: name)
            guard await authorizer.allows(attributes) else { throw attributes.forbiddenError }
        }
        if via == host.name { throw StatusError(.badRequest, "--via: \(host.name) cannot switch itself") }
        if let via, try await client.find(EdgeHost.self, namespace: host.namespace, name: via) == nil {
            throw StatusError(.notFound, "--via: the project \(host.namespace) has no host \(via)")
        }
        let neighbours = via.map { [$0] } ?? cluster?.controlPlaneMembers ?? []
        order.bmc = bmc
        order.credentials = try await client.find(Secret.self, namespace: host.namespace, name: name)
        let agent = try await open(.power, beside: host, among: neighbours, for: request.user)
        return try connections.accept(request, about: host.key, check: check) { [order] user in
            do {
                try await agent.send(line: order.json)
                let state = try await agent.onlyLine()["power"]?.stringValue ?? ""
                if order.action != .status {
                    record("ran the power action \(order.action)", on: host, by: request.user)
                }
                try await user.send(line: ["power": .string(String(state.prefix(32)))])
            } catch let error as StatusError {
                try await user.send(failure: error)
            }
        }
    }

    /// Ends the validity of a host's certificates, and lets another key register under its name, with a token.
    func forgetKey(of key: ObjectKey, _ request: APIRequest) async throws -> APIResponse {
        try await require("patch", "", of: key, for: request.user)
        let host = EdgeHost(try await client.get(key))
        if let blocker = host.installationBlocker(in: try await cluster(of: host)) {
            throw StatusError(.conflict, blocker)
        }
        let options = WriteOptions(fieldManager: "registration")
        let status: JSONValue = ["status": ["publicKeyDigest": .null, "certificateExpires": .null]]
        var change: JSONValue = ["spec": ["signingRequestDigest": .null]]
        change["metadata", "annotations", EdgeHost.installationAnnotation] = .string(random.uuid())
        _ = try await client.patch(key, .merge, change, subresource: nil, options)
        _ = try await client.patch(key, .merge, status, subresource: .status, options)
        record("allowed a new installation", on: host, by: request.user)
        let check: SiteConnectionHandler.AccessCheck = { _ in nil }
        return try connections.accept(request, about: key, check: check) { try await $0.send(line: [:]) }
    }

    private func cluster(of host: EdgeHost) async throws -> EdgeCluster? {
        guard let name = host.consumerCluster else { return nil }
        return try await client.find(EdgeCluster.self, namespace: host.namespace, name: name)
    }

    private func open(
        _ service: HostService, beside host: EdgeHost, among names: [String], for user: UserInfo
    ) async throws -> ByteConnection {
        var failure = StatusError(
            .conflict, "\(host.name) has no neighbour in a control plane; name another host of its site with --via")
        for name in names where name != host.name {
            do {
                let key = EdgeHost.key(namespace: host.namespace, name: name)
                return try await connections.open(service, of: key, for: user.name)
            } catch let error as StatusError {
                failure = error
            }
        }
        throw failure
    }
}

import APIServer
import CorbelAPI
import Effects
import History
import HostRegistration
import HubSync
import Networking

/// The logs and the shells of pods, and the screens of virtual machines.
extension SiteGateway {
    /// Connects the user to a log. The parameters are those of Kubernetes' `pods/log`.
    func log(of pod: ObjectKey, _ request: APIRequest, at site: Site) async throws -> APIResponse {
        let target = Self.target(Self.path(of: pod, "log"), request.query.filter { $0.name != "id" })
        let (tunnel, log) = try await withTunnel(to: site) {
            ($0, try await $0.http.open(HTTPRequest("GET", $0.url + target)))
        }
        guard log.status == 200 else {
            if log.status == 204 { throw StatusError(.badRequest, "the pod is not scheduled yet") }
            guard (400...599).contains(log.status) else { throw Self.invalidStatus }
            let body = try await log.body.first { _ in true } ?? []
            return .document(.init(status: log.status, body: body))
        }
        return try connections.accept(request, about: site.cluster.key, check: check(of: site)) { user in
            defer { withExtendedLifetime(tunnel) {} }
            try await user.send(contentsOf: log.body)
        }
    }

    /// Connects the user to a shell in the container that the parameter `container` names.
    func shell(in pod: ObjectKey, _ request: APIRequest, at site: Site) async throws -> APIResponse {
        let command = ["sh", "-c", "export TERM=xterm-256color; command -v bash > /dev/null && exec bash; exec sh"]
        let query =
            command.map { ("command", $0) } + ["stdin", "stdout", "tty"].map { ($0, "true") }
            + [("container", request.parameter("container") ?? "")]
        let action = "opened a shell in the pod \(pod.namespace)/\(pod.name)"
        let target = Self.target(Self.path(of: pod, "exec"), query)
        return try await webSocket(target, "v4.channel.k8s.io", request, at: site, action: action) { user, container in
            try await runTogether([
                { try await Self.type(from: user, into: container) }, { try await Self.show(container, to: user) },
            ])
        }
    }

    /// Connects the user to the VNC server of a virtual machine of KubeVirt.
    func screen(of name: String, in namespace: String, _ request: APIRequest, at site: Site) async throws -> APIResponse
    {
        let path = ["apis", "subresources.kubevirt.io", "v1", "namespaces", namespace, "virtualmachineinstances", name]
        let action = "opened the screen of the virtual machine \(namespace)/\(name)"
        return try await webSocket(Self.target(path + ["vnc"]), "plain.kubevirt.io", request, at: site, action: action)
        {
            user, machine in
            try await runTogether([
                { try await machine.send(contentsOf: user.received) },
                { try await user.send(contentsOf: machine.received) },
            ])
        }
    }

    private func webSocket(
        _ target: String, _ subprotocol: String, _ request: APIRequest, at site: Site, action: String,
        relay: @escaping @Sendable (_ user: ByteConnection, _ socket: ByteConnection) async throws -> Void
    ) async throws -> APIResponse {
        // The site would refuse too, but only after this response has begun.
        try site.requireAdministrator()
        let tunnel = try await tunnels.tunnel(to: site)
        return try connections.accept(request, about: site.cluster.key, check: check(of: site)) { user in
            defer { withExtendedLifetime(tunnel) {} }
            do {
                try await WebSocketClient.connect(
                    to: tunnel.server, target: target, subprotocol: subprotocol, identity: tunnel.identity
                ) { socket in
                    timeline.record(actionOf: site.user, action, in: site.cluster.key)
                    try await relay(user, socket)
                }
            } catch is StatusError {
                try await user.sendAll(Array("The site has refused the connection. Is the workload running?\r\n".utf8))
            }
        }
    }

    // In Kubernetes' protocol, the first byte of a message is its channel: 0 for input, 1 for output, 3 for the final
    // status, and 4 for the size of the terminal.

    private static func type(from user: ByteConnection, into container: ByteConnection) async throws {
        var decoder = TerminalInput.Decoder()
        for try await chunk in user.received {
            for input in decoder.decode(chunk) {
                switch input {
                case .keys(let keys): _ = try await container.send([0] + keys)
                case .resize(let columns, let rows):
                    let size: JSONValue = ["Width": JSONValue(columns), "Height": JSONValue(rows)]
                    _ = try await container.send([4] + size.encoded)
                }
            }
        }
    }

    private static func show(_ container: ByteConnection, to user: ByteConnection) async throws {
        for try await message in container.received {
            if message.first == 1 { try await user.sendAll(message.dropFirst()) }
            guard message.first == 3, let status = try? JSONValue(parsing: Array(message.dropFirst())),
                let failure = status["message"]?.stringValue
            else { continue }
            try await user.sendAll(Array("\r\n\(failure)\r\n".utf8))
        }
    }

    private static func path(of pod: ObjectKey, _ subresource: String) -> [String] {
        ["api", "v1", "namespaces", pod.namespace, "pods", pod.name, subresource]
    }
}

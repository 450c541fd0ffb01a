import APIServer
import CorbelAPI
import Effects
import History
import HostRegistration
import HubSync
import ResourceClient

/// The services of a host's agent.
extension SiteGateway {
    /// How often a shell's permission and policy are checked while nobody types.
    private static let shellCheckInterval = Duration.seconds(2)

    func connect(_ request: APIRequest, to name: String, of key: ObjectKey) async throws -> APIResponse {
        if name == "forget-key" { return try await forgetKey(of: key, request) }
        var json: JSONValue = [:]
        for (name, value) in request.query where !value.isEmpty { json[name] = .string(value) }
        (json["name"], json["user"]) = (.string(name), .string(request.user.name))
        let service = try HostService(json: json)
        let (verb, subresource) =
            switch service {
            case .shell: ("create", "shell")
            case .journal, .diagnosis, .processes: ("get", "log")
            case .start, .power, .install: ("patch", "")
            }
        let check: SiteConnectionHandler.AccessCheck = { await refusal(verb, subresource, of: key, for: $0) }
        if let error = await check(request.user) { throw error }
        let host = EdgeHost(try await client.get(key))
        if case .shell = service { return try await shell(on: host, request, check: check) }
        if case .power = service { return try await power(json, of: host, request, check: check) }

        let agent = try await connections.open(service, of: key, for: request.user.name)
        return try connections.accept(request, about: key, check: check) { user in
            if case .install = service {
                record("started to install machines", on: host, by: request.user)
                return try await runTogether([
                    { try await agent.send(contentsOf: user.received) },
                    { try await user.send(contentsOf: agent.received) },
                ])
            }
            guard case .start(let unit) = service else { return try await user.send(contentsOf: agent.received) }
            guard let failure = try await agent.received.first(where: { _ in true }) else {
                return record("started the unit \(unit)", on: host, by: request.user)
            }
            try await user.sendAll(failure)
        }
    }

    private func shell(
        on host: EdgeHost, _ request: APIRequest, check: @escaping SiteConnectionHandler.AccessCheck
    ) async throws -> APIResponse {
        let (user, limit) = (request.user, try await shellTimeLimit(on: host.key))
        let agent = try await connections.open(.shell(user: user.name), of: host.key, for: user.name)
        let recording = try await recordings.start(on: host.key, by: user.name, id: random.uuid())
        record("opened a shell", on: host, by: user)
        return try connections.accept(request, about: host.key, check: check) { terminal in
            do {
                let notice = "This shell is recorded, and ends after \(limit.components.seconds / 60) min.\r\n"
                try await terminal.sendAll(Array(notice.utf8))
                try await runTogether([
                    { try await Self.type(from: terminal, into: agent, recording) },
                    {
                        // Nobody sees what has not been recorded.
                        for try await chunk in agent.received {
                            try await recording.record(output: chunk)
                            try await terminal.sendAll(chunk)
                        }
                    },
                    { try await supervise(shellOn: host.key, of: user, limit: limit, check: check) },
                ])
            } catch let error as StatusError {
                try await terminal.sendAll(Array("\r\nThe hub has ended this shell: \(error.message).\r\n".utf8))
            }
        }
    }

    private static func type(
        from terminal: ByteConnection, into agent: ByteConnection, _ recording: ShellRecording
    ) async throws {
        var decoder = TerminalInput.Decoder()
        for try await chunk in terminal.received {
            for input in decoder.decode(chunk) {
                if case .resize(let columns, let rows) = input {
                    try await recording.record(columns: columns, rows: rows)
                }
                try await agent.sendAll(input.frame)
            }
        }
    }

    /// Throws once the shell has to end.
    private func supervise(
        shellOn host: ObjectKey, of user: UserInfo, limit: Duration, check: SiteConnectionHandler.AccessCheck
    ) async throws {
        let start = time.uptime
        while time.uptime - start < min(limit, try await shellTimeLimit(on: host)) {
            if let error = await check(user) { throw error }
            try await time.sleep(for: Self.shellCheckInterval)
        }
        throw StatusError(.expired, "its time is up")
    }

    /// - Throws: `forbidden` unless the host's cluster allows shells.
    private func shellTimeLimit(on key: ObjectKey) async throws -> Duration {
        guard let name = EdgeHost(try await client.get(key)).consumerCluster,
            let cluster = try await client.find(EdgeCluster.self, namespace: key.namespace, name: name)
        else { throw StatusError(.forbidden, "\(key.name) is in no cluster, and only a cluster can turn shells on") }
        guard cluster.hostShell.isEnabled else {
            throw StatusError(
                .forbidden, "shells are off for the hosts of \(name); set spec.hostShell.enabled of the cluster to true"
            )
        }
        return .seconds(60 * cluster.hostShell.timeLimitMinutes)
    }

    func record(_ action: String, on host: EdgeHost, by user: UserInfo) {
        guard let cluster = host.consumerCluster else { return }
        let key = EdgeCluster.key(namespace: host.namespace, name: cluster)
        timeline.record(actionOf: user.name, "\(action) on \(host.name)", in: key)
    }
}

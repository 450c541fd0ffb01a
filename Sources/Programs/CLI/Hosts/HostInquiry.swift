import CorbelAPI
import Effects
import HostRegistration
import KubeClient
import ResourceClient

/// Asks something of a host through the hub, and waits for the answer.
struct HostInquiry: Sendable {
    let timeout: Duration
    private let key: ObjectKey
    private let client: KubeClient
    private let context: CommandContext

    init(_ options: HostInquiryOptions, _ connection: Connection, _ context: CommandContext) {
        timeout = options.timeout.duration
        key = EdgeHost.key(namespace: connection.namespace, name: options.name)
        client = connection.client
        self.context = context
    }

    /// Returns the host.
    ///
    /// - Throws: ``CommandFailure`` if the hub refuses its heartbeats, with which it would receive the request.
    func host() async throws -> EdgeHost {
        let host = EdgeHost(try await client.get(key))
        guard host.isApproved, !host.isRevoked else {
            throw CommandFailure("the hub sends nothing to \(host.name), because it is \(host.state.rawValue)")
        }
        return host
    }

    func send(_ request: HostRequest) async throws {
        _ = try await client.amend(key) { _ in request.patch }
    }

    /// Waits until the host has answered a request, or `isDone` returns `true`.
    ///
    /// - Parameter goal: Completes the message that the host "has not …" in time.
    func wait(
        for request: HostRequest, toHave goal: String,
        orUntil isDone: @escaping @Sendable (EdgeHost) -> Bool = { _ in false }
    ) async throws -> EdgeHost {
        let progress = context.progress
        let late = CommandFailure(
            "\(key.name) has not \(goal) within \(DurationArgument(timeout))",
            hint: "run `corbel get edgehost \(key.name) -n \(key.namespace) -o wide` to see whether it is reachable, "
                + "and whether its agent is older than the hub")
        let following = Following(
            client: client, time: context.time, progress: progress, timeout: timeout, late: late)
        return try await following.until(key) { object in
            guard let object else { throw CommandFailure("the host \(key.name) was deleted") }
            let host = EdgeHost(json: object.json)
            if isDone(host) { return host }
            guard let current = host.request(request.kind), current.id == request.id else {
                throw CommandFailure(
                    "another request has taken the place of this one, or this machine's clock is slow",
                    hint: "check the clock, then repeat the command")
            }
            if current.answer != nil { return host }
            progress.event(Self.contact(with: host))
            return nil
        }
    }

    /// Returns whether the host can receive a request.
    private static func contact(with host: EdgeHost) -> String {
        let reachable = host.condition("Reachable")
        if reachable?.status == .isTrue { return "\(host.name) receives the request with its next heartbeat" }
        let since = reachable?.lastTransitionTime.map { " since \($0)" } ?? ""
        return "\(host.name) has not been heard from\(since); it receives the request when it is back"
    }

    /// Returns the logs that the host has sent, and deletes the hub's copy.
    func logs(of host: EdgeHost) async throws -> String {
        let bytes = try await client.find(host.logsKey)?.json["data", "logs"]?.stringValue.flatMap(Base64.decode)
        guard let bytes else {
            throw CommandFailure(
                "another command has fetched the logs of \(host.name) first", hint: "repeat the command")
        }
        do {
            try await client.delete(host.logsKey)
        } catch let error as StatusError {
            context.progress.event("the hub deletes its copy of the logs later: \(error.message)")
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

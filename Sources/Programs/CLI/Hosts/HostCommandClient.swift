import CorbelAPI
import Effects
import HostRegistration
import KubeClient
import Planning
import Reports
import ResourceClient

/// Sends a command to a host through the hub, and waits for the response.
struct HostCommandClient: Sendable {
    let timeout: Duration
    private let key: ObjectKey
    private let client: KubeClient
    private let context: CommandContext

    init(_ options: HostCommandOptions, _ connection: Connection, _ context: CommandContext) {
        timeout = options.timeout.duration
        key = EdgeHost.key(namespace: connection.namespace, name: options.name)
        client = connection.client
        self.context = context
    }

    /// Returns the host.
    ///
    /// - Throws: ``UserFacingError`` if the host is unapproved or revoked. Requests travel in the responses to
    ///   heartbeats, which the hub rejects from such hosts.
    func host() async throws -> EdgeHost {
        let host = EdgeHost(try await client.get(key))
        guard host.isApproved, !host.isRevoked else {
            throw UserFacingError("cannot send requests to \(host.name): it is \(host.state.rawValue)")
        }
        return host
    }

    func send(_ request: HostRequest) async throws {
        _ = try await client.amend(key) { _ in request.patch }
    }

    /// Waits until the host has responded to a request, or `isDone` returns `true`.
    ///
    /// - Parameter goal: Completes the timeout message "HOST has not …".
    func wait(
        for request: HostRequest, toHave goal: String,
        orUntil isDone: @escaping @Sendable (EdgeHost) -> Bool = { _ in false }
    ) async throws -> EdgeHost {
        let progress = context.progress
        let timeoutError = UserFacingError(
            "\(key.name) has not \(goal) within \(DurationArgument(timeout))",
            hint: "run `corbel get edgehost \(key.name) -n \(key.namespace) -o wide` to see whether it is reachable, "
                + "and whether its agent is older than the hub")
        let waiter = ObjectWaiter(
            client: client, time: context.time, progress: progress, timeout: timeout, timeoutError: timeoutError)
        return try await waiter.wait(for: key) { object in
            guard let object else { throw UserFacingError("\(key.name) was deleted") }
            let host = EdgeHost(object)
            if isDone(host) { return host }
            guard let current = host.request(request.kind), current.id == request.id else {
                throw UserFacingError(
                    "another request has replaced this one, or this machine's clock is slow",
                    hint: "check the clock, then try again")
            }
            if current.response != nil { return host }
            progress.event(Self.deliveryStatus(of: host))
            return nil
        }
    }

    /// Describes when the host will receive a request.
    private static func deliveryStatus(of host: EdgeHost) -> String {
        let reachable = host.condition(.reachable)
        if reachable?.status == .isTrue { return "\(host.name) receives the request with its next heartbeat" }
        let since = reachable?.lastTransitionTime.map { " since \($0)" } ?? ""
        return "\(host.name) has been unreachable\(since); it receives the request when it reconnects"
    }

    /// Returns the logs that the host has sent, and deletes the hub's copy.
    func logs(of host: EdgeHost) async throws -> String {
        let secret = try await client.find(host.logsKey).map { Secret($0) }
        guard let bytes = secret?.encodedData["logs"].flatMap(Base64.decode) else {
            throw UserFacingError(
                "another command has fetched the logs of \(host.name) first", hint: "try again")
        }
        do {
            try await client.delete(host.logsKey)
        } catch let error as StatusError {
            context.progress.event("the hub deletes its copy of the logs later: \(error.message)")
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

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
        self.init(host: options.name, timeout: options.timeout.duration, connection, context)
    }

    init(host: String, timeout: Duration, _ connection: Connection, _ context: CommandContext) {
        self.timeout = timeout
        key = EdgeHost.key(namespace: connection.namespace, name: host)
        client = connection.client
        self.context = context
    }

    /// Returns the host.
    ///
    /// - Throws: ``UserFacingError`` if the host cannot receive requests.
    func host() async throws -> EdgeHost {
        let host = EdgeHost(try await client.get(key))
        try host.checkReceivesRequests()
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
        let turn = request.bootID == nil ? "" : "; `corbel explain CLUSTER` shows what keeps a member up"
        let timeoutError = UserFacingError(
            "\(key.name) has not \(goal) within \(DurationArgument(timeout))",
            hint: "run `corbel get edgehost \(key.name) -n \(key.namespace) -o wide` to see whether it is reachable, "
                + "and whether its agent is older than the hub\(turn)")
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
            progress.event(host.requestDelivery)
            return nil
        }
    }

    /// Returns the logs that the host has sent, and deletes the hub's copy.
    func logs(of host: EdgeHost) async throws -> String {
        guard let logs = try await client.logs(of: host) else {
            throw UserFacingError(
                "another command has fetched the logs of \(host.name) first", hint: "try again")
        }
        do {
            try await client.delete(host.logsKey)
        } catch let error as StatusError {
            context.progress.event("the hub deletes its copy of the logs later: \(error.message)")
        }
        return logs
    }
}

import Components
public import CorbelAPI
public import Effects
import HostStateMachine
public import HubSync
public import Logging

/// Keeps the host's session with the hub open, sends its heartbeats, and records what the hub pushes in
/// ``SessionState``. See `docs/decisions/sessions.md`.
public actor HubSession {
    /// How often a host that uses a neighbour's ``HubRelay`` checks whether it still needs it.
    private static let probeInterval = Duration.seconds(20)
    /// The most neighbours that are tried after one failure. An overloaded hub gets each of these attempts.
    private static let neighbourLimit = 3
    /// How long the cache keeps what nobody reads.
    private static let retention = Duration.seconds(600)

    private let host: ObjectKey
    private let hub: HubLink
    private let time: any TimeSource
    private let random: any RandomSource
    private let neighbours: @Sendable () async -> [String]
    private let received: @Sendable (HubMessage) -> Void
    private let logger: Logger
    private var backoff = ReconnectBackoff()

    /// - Parameters:
    ///   - host: The key of the host's EdgeHost.
    ///   - neighbours: Returns the addresses of the hosts whose relays this host may use.
    ///   - received: Called with each message.
    public init(
        of host: ObjectKey, hub: HubLink, time: any TimeSource, random: any RandomSource, logger: Logger,
        neighbours: @escaping @Sendable () async -> [String] = { [] },
        received: @escaping @Sendable (HubMessage) -> Void = { _ in }
    ) {
        self.host = host
        self.hub = hub
        self.time = time
        self.random = random
        self.neighbours = neighbours
        self.received = received
        self.logger = logger
    }

    /// Runs until it is cancelled.
    public func run() async throws {
        while true {
            guard let error = try await hold(through: nil) else { continue }
            hub.session.change { $0.reachability = .failing(error.message) }
            await hub.record(error)
            // One failure may be a restart of the hub, and a hub that responds would tell a neighbour the same.
            if backoff.failures > 0, error.connectionFailure != nil, try await holdThroughNeighbour() { continue }
            try await time.sleep(for: min(error.retryAfter ?? .zero, .seconds(60)) + backoff.next(random.fraction()))
        }
    }

    /// Returns whether the host has had a session, and has ended it to make a better connection.
    private func holdThroughNeighbour() async throws -> Bool {
        let shuffled = await neighbours().map { (random.fraction(), $0) }.sorted(by: <).map(\.1)
        for neighbour in shuffled.prefix(Self.neighbourLimit) {
            guard let error = try await hold(through: neighbour) else { return true }
            if error.connectionFailure == nil {
                await hub.record(error)
                break
            }
        }
        return false
    }

    /// Opens a session over a new connection, and holds it.
    ///
    /// - Returns: Why it has failed; `nil` if the host has a better connection to make.
    private func hold(through neighbour: String?) async throws -> StatusError? {
        var failure: StatusError?
        defer { hub.session.change { $0.end(with: failure) } }
        do {
            let (stream, replacement) = try await hub.openSession(through: neighbour)
            let interval = Observed<Duration?>(nil)
            try await runTogether([
                { try await self.receive(stream, through: neighbour, interval) },
                { try await self.sendHeartbeats(interval) }, replacement.wait,
                { neighbour == nil ? await Signal().wait() : try await self.untilDirectlyReachable() },
            ])
        } catch let error as StatusError {
            try Task.checkCancellation()
            failure = error
            logger.log(
                level: hub.session.value.failure == nil ? .notice : .debug, "not connected to the hub",
                metadata: ["error": "\(error.message(byClock: time.now))"])
        }
        try Task.checkCancellation()
        return failure
    }

    private func receive(_ stream: HTTPStream, through neighbour: String?, _ interval: Observed<Duration?>) async throws
    {
        var lines = JSONLines(limit: 1 << 20)
        for try await chunk in stream.body {
            try lines.append(chunk)
            while let line = lines.next() {
                guard let json = try? JSONValue(parsing: line) else { continue }
                guard let message = HubMessage(json: json) else {
                    let type = json["type"]?.stringValue?.prefix(40) ?? ""
                    logger.warning("this agent is too old for a message of the hub", metadata: ["type": "\(type)"])
                    continue
                }
                if case .hello(let heartbeatInterval, let window, _) = message {
                    backoff.window = window
                    interval.change { $0 = heartbeatInterval }
                    if neighbour == nil { hub.session.change { $0.reachability = .healthy } }
                    logger.notice("connected to the hub", metadata: neighbour.map { ["through": "\($0)"] })
                }
                hub.session.change { $0.receive(message, host: host) }
                received(message)
            }
        }
        throw StatusError(.serviceUnavailable, "the hub has ended the session")
    }

    /// Returns only with an error. A heartbeat also shows the host a connection that has broken without a reset.
    private func sendHeartbeats(_ announced: Observed<Duration?>) async throws {
        try await runTogether([
            { await announced.wait { $0 != nil } }, { [time] in try await time.sleep(for: Defaults.heartbeatInterval) },
        ])
        guard let interval = announced.value else { throw StatusError(.timeout, "the hub has sent no message") }
        // Hosts that have connected together do not send their heartbeats together.
        try await time.sleep(for: interval * random.fraction())
        while true {
            try await hub.sendHeartbeat()
            // Not earlier, or a session that ends at once would be opened again and again.
            backoff.reset()
            hub.session.change { $0.cache.evict(unusedSince: time.uptime - Self.retention) }
            try await hub.maintainCertificate()
            try await time.sleep(for: interval)
        }
    }

    private func untilDirectlyReachable() async throws {
        repeat { try await time.sleep(for: Self.probeInterval) } while try await hub.failureToConnect() != nil
    }
}

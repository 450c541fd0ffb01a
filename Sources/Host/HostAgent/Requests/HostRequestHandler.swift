import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubConnection
import HubSync
import Logging
import SiteServices

/// Handles the requests that users send to this host through the hub: it sends its logs or the state of its site,
/// goes down alone or with its site, or resets or erases itself.
struct HostRequestHandler: Component {
    /// Each has its own handler: reading the logs from a failing disk may never end, and must not prevent a restart.
    static let kinds = [
        "logs", "site-state", "restart", "power-off", "shutdown", "reset", "erase", "replace-key", unknownKind,
    ]
    /// Stands for the kinds of later releases. Their users get an error instead of a timeout.
    private static let unknownKind = "unknown"
    private static let tooOld = "its agent \(CorbelVersion.current) is too old for this request"
    /// How many times the host tries to send a response: logs are long, and a link may be slow or expensive.
    private static let attempts = 3
    /// The time between two such attempts.
    private static let retryInterval = Duration.seconds(30)

    let configuration: AgentConfiguration
    /// The ID of the current boot.
    let bootID: String
    let effects: HostEffects
    let hub: HubLink
    let machine: MachineLink
    let logger: Logger

    /// The kind of the requests that this handler responds to, one at a time.
    var kind = ""
    var handled: JSONValue?
    /// The request whose response could not be sent, and how often.
    var failures: (request: JSONValue, count: Int)?

    var name: String { "\(kind) requests" }
    var inputs: [Input] { [Input(hub.session) { [kind] in Self.request(ofKind: kind, in: $0) }] }
    var interval: Duration? { failures == nil ? nil : Self.retryInterval }

    mutating func reconcile() async throws {
        // The hub repeats a request until the response arrives.
        guard let request = Self.request(ofKind: kind, in: hub.session.value), request != handled else { return }
        let attempt = (failures?.request == request ? failures?.count ?? 0 : 0) + 1
        if try await handle(SessionFormat.Request(json: request)) || attempt == Self.attempts {
            (handled, failures) = (request, nil)
        } else {
            failures = (request, attempt)
        }
    }

    private static func request(ofKind kind: String, in session: SessionState) -> JSONValue? {
        let requests = session.instructions?.requests
        return kind == unknownKind ? requests?.objectValue?.first { !kinds.contains($0.key) }?.value : requests?[kind]
    }

    /// The handlers of all kinds.
    var all: [any Component] {
        Self.kinds.map { kind in
            var handler = self
            handler.kind = kind
            return handler
        }
    }

    /// Returns `false` if sending the response failed and should be retried.
    private func handle(_ request: SessionFormat.Request) async throws -> Bool {
        let id = request.id
        if kind == "erase" { return try await erase(confirmedFor: request.confirmedHost, id: id) }
        // The hub checks a reset by its kind, so the content of another request must not cause one.
        guard let text = try await kind == "reset" ? reset(id: id) : response(to: request.json) else { return true }
        return try await send(text, to: id)
    }

    /// Marks the data for erasure, responds, and restarts the machine, which overwrites it and switches off.
    private func erase(confirmedFor host: String?, id: String) async throws -> Bool {
        let script = "/usr/lib/corbel/erase-data"
        guard host == configuration.name else { return try await send("the request names another host", to: id) }
        guard try await effects.files.exists(script) else {
            return try await send("it runs in agent mode, or its OS image is of Corbel 0.1.0", to: id)
        }
        if try await effects.files.exists(StateFile.settings.path(in: configuration.dataDirectory)) {
            return try await send(
                "it still runs Kubernetes; first run `corbel host reset`, which loses its data", to: id)
        }
        let result = try await effects.commands.run(Command(script, ["request"]))
        guard result.isSuccess else { return try await send("erase-data: \(result.failureReason)", to: id) }
        logger.notice("erasing the host's data at a user's request")
        _ = try await send("", to: id)
        try await effects.power.reboot()
        return true
    }

    /// Returns `false` if that has failed and should be retried.
    private func send(_ text: String, to id: String) async throws -> Bool {
        do {
            try await hub.respond(with: text, to: id)
            return true
        } catch let error as StatusError {
            logger.warning("cannot respond to a user's request", metadata: ["error": "\(error.message)"])
            return !error.isTransient
        }
    }

    /// Returns the response's text; `nil` if the host is going down, or has rebooted since the request.
    func response(to json: JSONValue) async throws -> String? {
        let request = SessionFormat.Request(json: json)
        if kind == Self.unknownKind { return Self.tooOld }
        if let replacement = request.replacement {
            let record = StateStore(directory: configuration.dataDirectory, files: effects.files)
            return try await record.apply(ImageKeyReplacement(json: replacement))
        }
        if let seconds = request.sinceSeconds {
            let logs = HostLogs(name: configuration.name, report: await machine.report, effects: effects)
            return await logs.text(ofLast: seconds)
        }
        if request.wantsSite { return await SiteState(effects: effects).text() }
        guard let boot = request.bootID else { return Self.tooOld }
        do {
            guard boot == bootID else { return nil }
            return try await HostFailure.mapping { try await goDown(for: request) }
        } catch let failure as HostFailure {
            return failure.message
        }
    }

    /// Starts a reset, or returns its result once the agent has restarted.
    private func reset(id: String) async throws -> String? {
        let exit = ClusterExit(configuration: configuration, effects: effects, machine: machine)
        if let result = await exit.result(of: id) { return result }
        // A host that was off gets the request before it knows its own state.
        while await machine.report == nil { try await effects.time.sleep(for: .seconds(1)) }
        do {
            logger.notice("resetting the host at a user's request")
            try await HostFailure.mapping { try await exit.start(id: id) }
            return nil
        } catch let failure as HostFailure {
            try Task.checkCancellation()
            return failure.message
        }
    }

    /// - Throws: ``HostFailure`` if the host has to stay up.
    private func goDown(for request: SessionFormat.Request) async throws -> String? {
        let now = effects.time.now
        if kind == "shutdown" {
            // The time limits count on the site's clock.
            let given = request.shutdown
            let shutdown = try SiteShutdown(timeout: given.timeout, backIn: given.returnBy - given.startedAt, now: now)
            try await StateStore(directory: configuration.dataDirectory, files: effects.files)
                .request(shutdown, endingBoot: bootID)
            return ""
        }
        let power = HostPower(configuration: configuration, effects: effects, link: machine)
        let disruption = DisruptionRequest(
            kind == "power-off" ? .powerOff : .restart, id: request.id, endingBoot: bootID,
            expires: request.expires ?? now + DisruptionRequest.usualLifetime)
        if !request.isForced, try await power.submit(disruption) { return nil }
        logger.notice("going down at a user's request, without a drain")
        try await power.goDown(staysOff: disruption.reason == .powerOff) {
            try await hub.respond(with: "", to: request.id)
        }
        return nil
    }
}

import Components
import ControllerRuntime
import CorbelAPI
public import Effects
public import Logging
public import ResourceClient

/// Removes users' requests to hosts once they have expired, and with them logs that no command has fetched.
public struct HostRequestCleaner: Sendable {
    private static let interval = Duration.seconds(600)

    private let client: any ResourceClient
    private let time: any TimeSource
    private let logger: Logger

    /// - Parameter client: A client that acts as the server itself.
    public init(client: any ResourceClient, time: any TimeSource, logger: Logger) {
        self.client = client
        self.time = time
        self.logger = logger
    }

    /// Runs until it is cancelled.
    public func run() async throws {
        try await runPeriodically(
            to: "remove expired host requests", every: Self.interval, time: time, logger: logger, removeExpired)
    }

    func removeExpired() async throws {
        let errors = ObjectErrors(of: "corbel-host-requests", client: client, time: time, logger: logger)
        try await client.forEachObject(of: EdgeHost.groupKind) { object in
            let host = EdgeHost(object)
            for request in HostRequest.Kind.allCases.compactMap(host.request) where request.hasExpired(at: time.now) {
                try await errors.isolating(host, to: "remove an expired request") {
                    try await remove(request, from: host)
                }
            }
        }
    }

    private func remove(_ request: HostRequest, from host: EdgeHost) async throws {
        if request.kind.respondsInSecret,
            let secret = try await client.find(host.responseKey(request.kind)).map(Secret.init(_:)),
            secret.type == EdgeHost.logsType
        {
            try await client.delete(secret.key)
        }
        try await client.replace(request, of: host, by: request.removal)
    }
}

import HubSync
import Synchronization

/// Serves the hub's requests for connections and for dry runs, as they arrive through the session.
struct SiteRequests: Sendable {
    /// The most requests at a time: the hub's limits for the connections and the dry runs of a site, and
    /// for the connections to a host.
    private static let limit = 68

    /// `nil` if the host accepts no connections.
    let connections: UserConnections?
    let dryRunner: DryRunner
    private let queue = AsyncStream.makeStream(of: HubMessage.self, bufferingPolicy: .bufferingNewest(limit))

    init(connections: UserConnections?, dryRunner: DryRunner) {
        self.connections = connections
        self.dryRunner = dryRunner
    }

    func receive(_ message: HubMessage) {
        // A burst of other messages must not push a request out of the queue.
        switch message {
        case .connect, .serve, .dryRun: queue.continuation.yield(message)
        case .hello, .host, .changed, .resync, .keys, .url: break
        }
    }

    /// Runs until it is cancelled. Call it once.
    func run() async {
        let open = Atomic(0)
        await withDiscardingTaskGroup { group in
            for await message in queue.stream where open.load(ordering: .relaxed) < Self.limit {
                open.add(1, ordering: .relaxed)
                group.addTask { @Sendable in
                    await serve(message)
                    open.subtract(1, ordering: .relaxed)
                }
            }
        }
    }

    private func serve(_ message: HubMessage) async {
        switch message {
        case .connect(let cluster, let id): await connections?.serve(cluster: cluster, id: id)
        case .serve(let service, let id): await connections?.serve(service, id: id)
        case .dryRun(let id): await dryRunner.perform(id: id)
        case .hello, .host, .changed, .resync, .keys, .url: break
        }
    }
}

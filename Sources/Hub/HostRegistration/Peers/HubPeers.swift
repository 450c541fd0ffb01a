import CorbelAPI
public import Effects
public import Logging
public import ResourceClient
import Synchronization

/// The other hubs of the same store. Each announces its address in a Lease in `kube-system`, which is no project of any
/// tenant. A Lease gives no access: hubs authenticate each other by their certificates.
public final class HubPeers: Sendable {
    /// Returns a client that authenticates as a hub, and reaches the hub at an address under ``serverName``. Requests
    /// share a connection only with those of the same `pool`.
    public typealias Clients = @Sendable (_ address: SocketEndpoint, _ pool: String) throws -> any HTTPClient

    private struct Peer {
        let address: SocketEndpoint
        /// The uptime at which this hub saw the last renewal. The clocks of hubs may differ.
        let renewal: Duration
        /// Whether a failure has been logged since then.
        var isReported = false
    }

    /// The name that every hub's serving certificate has.
    public static let serverName = "localhost"

    private static let namespace = "kube-system"
    private static let leasePrefix = "corbel-hub-"
    private static let renewalInterval = Duration.seconds(10)
    private static let leaseDuration = Duration.seconds(40)

    /// Identifies this run of this hub.
    private let name: String
    private let clients: Clients
    private let onLoss: @Sendable () -> Void
    private let client: any ResourceClient
    private let time: any TimeSource
    private let random: any RandomSource
    private let logger: Logger
    /// By the name of the Lease.
    private let peers = Mutex<[String: Peer]>([:])

    /// - Parameters:
    ///   - client: A client that acts as the server itself.
    ///   - onLoss: Called when the Lease of another hub has expired.
    public init(
        client: any ResourceClient, time: any TimeSource, random: any RandomSource, logger: Logger,
        onLoss: @escaping @Sendable () -> Void = {}, clients: @escaping Clients
    ) {
        name = random.bytes(8).hexadecimal
        self.clients = clients
        self.onLoss = onLoss
        self.client = client
        self.time = time
        self.random = random
        self.logger = logger
    }

    // MARK: Requests

    var addresses: Set<SocketEndpoint> { peers.withLock { Set($0.values.map(\.address)) } }

    /// Returns the ID for a connection or a dry run. It tells other hubs that this one has issued it.
    func makeID() -> String { "\(name).\(random.uuid())" }

    /// Returns the address of the hub that has issued an ID; `nil` if that is this hub, or no known one.
    func issuer(of id: String) -> SocketEndpoint? {
        let lease = Self.leasePrefix + String(id.prefix { $0 != "." })
        return peers.withLock { $0[lease]?.address }
    }

    /// Calls `body` with a client and the URL of another hub.
    ///
    /// - Throws: `serviceUnavailable` if there is no response. Only the log has the hub's address.
    func call<Value>(
        _ address: SocketEndpoint, pool: String = "", _ body: (any HTTPClient, _ url: String) async throws -> Value
    ) async throws -> Value {
        do {
            return try await body(try clients(address, pool), "https://\(Self.serverName):\(address.port)")
        } catch let error as StatusError {
            try Task.checkCancellation()
            report(error, of: address)
            throw StatusError(.serviceUnavailable, "another hub has not responded: try again")
        }
    }

    private func report(_ error: StatusError, of address: SocketEndpoint) {
        let isNew = peers.withLock { peers in
            let unreported = peers.filter { $0.value.address == address && !$0.value.isReported }
            for lease in unreported.keys { peers[lease]?.isReported = true }
            return !unreported.isEmpty
        }
        guard isNew else { return }
        logger.warning(
            "cannot reach another hub; if it is running, check its --advertise-address",
            metadata: ["address": "\(address)", "error": "\(error.message)"])
    }

    // MARK: Leases

    /// Announces this hub and keeps track of the others, until it is cancelled.
    public func run(advertising address: SocketEndpoint) async throws {
        try await runTogether([{ try await self.followLeases() }, { try await self.maintainLeases(address) }])
    }

    private func followLeases() async throws {
        try await Reflector(client: client, time: time, logger: logger).listAndWatch(
            Lease.groupKind, list: { for lease in $0 { record(lease, isDeleted: false) } }, change: record)
    }

    func record(_ lease: Unstructured, isDeleted: Bool) {
        guard lease.namespace == Self.namespace, lease.name.hasPrefix(Self.leasePrefix),
            lease.name != Self.leasePrefix + name, let address = try? SocketEndpoint(Lease(lease).holder)
        else { return }
        let peer = Peer(address: address, renewal: time.uptime)
        peers.withLock { $0[lease.name] = isDeleted ? nil : peer }
        if isDeleted { onLoss() }
    }

    private func maintainLeases(_ address: SocketEndpoint) async throws {
        var lease = Lease(namespace: Self.namespace, name: Self.leasePrefix + name)
        lease.holder = address.description
        lease.duration = Self.leaseDuration
        while true {
            do {
                lease.renewTime = time.now
                _ = try await client.apply(Unstructured(lease), by: "corbel", force: true)
                try await deleteExpiredLeases()
            } catch let error as StatusError {
                logger.warning("cannot update the Leases of hubs; retrying", metadata: ["error": "\(error.message)"])
            }
            try await time.sleep(for: Self.renewalInterval)
        }
    }

    private func deleteExpiredLeases() async throws {
        let limit = time.uptime - Self.leaseDuration
        for (lease, peer) in peers.withLock({ $0 }) where peer.renewal <= limit {
            do {
                try await client.delete(Lease.key(namespace: Self.namespace, name: lease))
            } catch let error as StatusError where error.reason == .notFound {
                // The watch may have missed the deletion.
                peers.withLock { $0[lease] = nil }
            }
        }
    }
}

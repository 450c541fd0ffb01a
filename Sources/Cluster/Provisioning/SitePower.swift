import ClusterControllers
public import Components
import ControlLoop
import CorbelAPI
public import Effects
public import Logging
import Providers
public import ResourceClient

/// Performs a site's `PowerOrder`s on its leader: it fences hosts, and switches on those that should join.
public struct SitePower: Component {
    public let name = "power"
    public let interval: Duration? = .seconds(10)
    /// A BMC locks an account after a few wrong passwords.
    private static let retryDelay = Duration.seconds(60)
    private static let author = "power"

    private let namespace: String
    private let site: any ResourceClient
    private let time: any TimeSource
    private let logger: Logger
    private let makeClient: @Sendable (ClientIdentity) throws -> any HTTPClient
    private var failures: [PowerOrder: (message: String, uptime: Duration)] = [:]

    public init(
        namespace: String, site: any ResourceClient, time: any TimeSource, logger: Logger,
        makeClient: @escaping @Sendable (ClientIdentity) throws -> any HTTPClient
    ) {
        self.namespace = namespace
        self.site = site
        self.time = time
        self.logger = logger
        self.makeClient = makeClient
    }

    public mutating func reconcile() async throws {
        let orders = try await orders()
        failures = failures.filter { orders.contains($0.key) }
        // The first order is that of a fence, if there is one. Each later one may come minutes after the read.
        for (index, order) in orders.enumerated() {
            if let failure = failures[order], time.uptime - failure.uptime < Self.retryDelay { continue }
            if index > 0, try await !self.orders().contains(order) { continue }
            try await perform(order)
        }
        let waits = failures.sorted { $0.key.host < $1.key.host }.map { order, failure in
            Wait(
                .powerFailed, "cannot switch \(order.host) \(order.isOn ? "on" : "off"): \(failure.message)",
                on: EdgeHost.key(namespace: namespace, name: order.host),
                unblockedBy: "the BMC in its spec.bmc responds, and accepts the credentials")
        }
        try await change { [now = time.now] in $0.setWaits(waits, by: Self.author, now: now) }
    }

    private func orders() async throws -> [PowerOrder] {
        guard let cluster = try await site.list(EdgeCluster.self, namespace: namespace).first, !cluster.bmcs.isEmpty,
            !cluster.fences.isEmpty || cluster.readyHosts < cluster.hostCount
        else { return [] }
        let own = [Cluster.groupKind, Machine.groupKind, HostMachine.groupKind, EdgeCluster.groupKind]
        var objects = try await site.objects(of: [Node.groupKind], ListOptions())
        objects += try await site.objects(of: own, ListOptions(namespace: namespace))
        let scope = ClusterScope(Snapshot(objects), namespace: namespace, name: cluster.name)
        return PowerOrder.all(in: scope, now: time.now)
    }

    private mutating func perform(_ order: PowerOrder) async throws {
        let name = order.bmc.credentialsFrom?.name ?? ""
        let credentials = try await site.find(Secret.self, namespace: namespace, name: name)
        do {
            let bmc = try Redfish(order.bmc, credentials: credentials, time: time, makeClient: makeClient)
            if !order.isOn { logger.notice("fencing a host", metadata: ["host": "\(order.host)"]) }
            try await bmc.setPower(on: order.isOn)
            failures[order] = nil
        } catch let error as StatusError {
            failures[order] = (error.message, time.uptime)
            return
        }
        try await change { $0 = order.completed(in: $0) }
    }

    private func change(_ edit: (inout EdgeCluster) -> Void) async throws {
        guard let stored = try await site.list(EdgeCluster.self, namespace: namespace).first else { return }
        var cluster = stored
        edit(&cluster)
        if cluster != stored { _ = try await site.updateStatus(cluster, by: "corbel-power") }
    }
}

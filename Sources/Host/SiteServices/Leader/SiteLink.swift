import ClusterControllers
import Components
import ControlLoop
import ControllerRuntime
import CorbelAPI
import Effects
import HubConnection
import HubSync
import PKI
import ResourceClient

/// The link between a site and its hub: reads what `LinkReadPlan` lists, and writes what `LinkExchange` decides.
struct SiteLink: Sendable {
    /// The largest number of exchanges in a row: an object that differs in spec and status takes two.
    private static let rounds = 4
    /// The author of the link's waits in the status of the site's EdgeCluster.
    private static let author = "link"

    /// The key that signs the hub's revisions. While it is `nil`, the site accepts every revision.
    var revisionKey: SignatureVerifier?
    /// Whether the site's hub has replaced that of this host, which must then have no say, even after a restore.
    var isSuperseded: @Sendable (HubAssignment) -> Bool = { _ in false }
    private let namespace: String
    private let site: any ResourceClient
    private let time: any TimeSource
    /// The waits of the last exchange, including those for writes that the site rejected permanently.
    private var waits: [Wait] = []

    init(namespace: String, site: any ResourceClient, time: any TimeSource) {
        self.namespace = namespace
        self.site = site
        self.time = time
    }

    /// Exchanges until the site is up to date or a write fails. The site's status reaches the hub even if the site
    /// rejects the hub's changes.
    mutating func exchange(with hub: CachingHubClient) async throws {
        let siteWriter = MutationWriter(client: site, manager: "site-link")
        let hubWriter = MutationWriter(client: hub, manager: "site-link")
        for _ in 0..<Self.rounds {
            let (exchange, unknown) = try await next(with: hub)
            var firstError: (any Error)?
            waits = exchange.waits + unknown
            var pending = exchange.down[...]
            while let mutation = pending.popFirst() {
                do {
                    try revisionKey?.check(mutation)
                    try KnownFields.check(mutation)
                    try await siteWriter.write(mutation)
                } catch {
                    if let wait = LinkExchange.wait(after: error, to: mutation) { waits.append(wait) }
                    firstError = firstError ?? error
                    pending = exchange.remaining(of: pending, after: error, to: mutation)
                }
            }
            for mutation in exchange.up { try await hubWriter.write(mutation) }
            if let firstError { throw firstError }
            if exchange.down.isEmpty { return }
        }
    }

    /// Writes the link's waits into the status of the site's EdgeCluster, from where they reach the hub, and returns
    /// the result. A failure to store them does not stop the exchange.
    private func showingWaits(_ cluster: Unstructured) async -> Unstructured {
        var changed = cluster
        changed.setWaits(waits, by: Self.author, now: time.now)
        guard changed != cluster else { return cluster }
        return (try? await site.update(changed, subresource: .status, WriteOptions(fieldManager: "site-link")))
            ?? cluster
    }

    /// Returns the next exchange, and the waits for the fields in it that this agent does not know.
    private func next(with hub: any ResourceClient) async throws -> (LinkExchange, [Wait]) {
        var atSite = Snapshot()
        for kind in LinkReadPlan.siteKinds {
            for object in try await site.list(kind, ListOptions(namespace: namespace)).items {
                atSite.insert(object.hasKind(EdgeCluster.groupKind) ? await showingWaits(object) : object)
            }
        }
        if let assigned = atSite.list(EdgeCluster.self).first?.assignedHub, isSuperseded(assigned) {
            throw StatusError(.conflict, "the cluster has moved to \(assigned.url), and this host has yet to follow")
        }
        var plan = LinkReadPlan(site: atSite)
        var unknown: [Wait] = []
        while let request = plan.next {
            let found = try await read(request, hub)
            if request.side == .hub, let wait = found.flatMap(KnownFields.wait(for:)) { unknown.append(wait) }
            plan.record(found, for: request)
        }
        return (plan.exchange, unknown)
    }

    private func read(
        _ request: LinkReadPlan.Request, _ hub: any ResourceClient
    ) async throws -> Unstructured? {
        let client = request.side == .hub ? hub : site
        if request.isExistenceCheck { return try await client.exists(request.key) ? Unstructured(json: [:]) : nil }
        return try await client.find(request.key)
    }
}

/// Compares the site with the hub's objects in the cache every few seconds, and as soon as one of them changes.
struct LinkController: Component {
    let name = "link"
    let deadline = PassDeadline.longWork
    let interval: Duration? = .seconds(4)
    var link: SiteLink
    let hub: HubLink
    let time: any TimeSource

    var inputs: [Input] { [hub.session.changesAtHub] }

    mutating func reconcile() async throws {
        link.revisionKey = await hub.revisionKey
        try await link.exchange(with: hub.cachingClient())
        // Changes come in bursts.
        try await time.sleep(for: .milliseconds(500))
    }
}

import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Determines by name which objects one exchange over the link has to read. Nothing is listed at the hub, because the
/// connection may be slow and metered, and a hub has many sites.
///
///     cluster              requests
///     any                  the hub's EdgeCluster, even if the site has only the Cluster
///     owned by the site    its Secrets, from both sides; the hub's updates that are open on either side; the revisions
///                          that the cluster and these updates name, if the site lacks them
///     at a restored hub    the hub's original of every update at the site; the revisions that the site's cluster and
///                          updates name, if the hub lacks them
///
/// The caller runs ``next`` and records the response until no request is left, and then writes ``exchange``.
public struct LinkReadPlan: Sendable {
    /// An end of the link.
    public enum Side: Sendable, Hashable {
        case hub, site
    }

    /// The read of one object.
    public struct Request: Sendable, Hashable {
        public var side: Side
        public var key: ObjectKey
        /// Whether only the object's existence matters. Any object in the response then means that it exists.
        public var isExistenceCheck = false
    }

    /// The kinds that are listed at the site, in this order.
    public static let siteKinds = [ClusterUpdate.groupKind, EdgeCluster.groupKind, Cluster.groupKind]

    private var hub = Snapshot()
    private var site: Snapshot
    private var completed: Set<Request> = []

    /// - Parameter site: The site's objects of ``siteKinds``. The updates must be no newer than the EdgeClusters, as
    ///   ``LinkExchange`` requires.
    public init(site: Snapshot) { self.site = site }

    /// The next object to read, or `nil` once ``exchange`` is complete.
    public var next: Request? { pending.first }

    /// The requests that can be sent now. A response may add requests, but never makes one unnecessary.
    fileprivate var pending: [Request] {
        for copy in site.list(EdgeCluster.self) {
            let pending = requests(for: copy).filter { !completed.contains($0) }
            if !pending.isEmpty { return pending }
        }
        return site.missingCopies.map { Request(side: .hub, key: $0) }.filter { !completed.contains($0) }
    }

    /// Records the response to a request, which is `nil` if the object does not exist.
    public mutating func record(_ response: Unstructured?, for request: Request) {
        completed.insert(request)
        guard let response else { return }
        let object = request.isExistenceCheck ? Unstructured(json: [:]) : response
        switch request.side {
        case .hub: hub.insert(object, at: request.key)
        case .site: site.insert(object, at: request.key)
        }
    }

    /// The writes that follow from the recorded responses.
    public var exchange: LinkExchange { LinkExchange(hub: hub, site: site) }

    /// Returns the requests for a cluster. Each depends only on the responses to those before it.
    private func requests(for copy: EdgeCluster) -> [Request] {
        let first = [Request(side: .hub, key: copy.key)]
        guard let original: EdgeCluster = hub.get(EdgeCluster.self, namespace: copy.namespace, name: copy.name)
        else { return first }
        let siteUpdates = updates(of: copy, in: site)
        if original.isRestored {
            return first + siteUpdates.map { Request(side: .hub, key: $0.key) }
                + revisions(namedBy: copy, siteUpdates, missingAt: .hub)
        }
        // Until the pivot commits, the site's copy belongs to the importer.
        guard original.owner == .site else { return first }
        // `openUpdates` lacks an update that was created just now, or by an older release. An update has the name of
        // its target revision.
        let next = original.latestRevision == original.currentRevision ? nil : original.latestRevision
        let names = original.openUpdates + siteUpdates.filter { !$0.isFinal }.map(\.name) + [next].compactMap(\.self)
        let open = Set(names).sorted().map { ClusterUpdate.key(namespace: copy.namespace, name: $0) }
        return first + secrets(of: original)
            + open.map { Request(side: .hub, key: $0) }
            + revisions(namedBy: original, updates(of: copy, in: hub).filter { !$0.isFinal }, missingAt: .site)
    }

    private func updates(of cluster: EdgeCluster, in snapshot: Snapshot) -> [ClusterUpdate] {
        ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name).updates
    }

    private func secrets(of cluster: EdgeCluster) -> [Request] {
        cluster.copiedSecretNames.sorted().flatMap { name in
            let key = Secret.key(namespace: cluster.namespace, name: name)
            return [Request(side: .hub, key: key), Request(side: .site, key: key)]
        }
    }

    /// Returns an existence check at `side` for each revision, and a read from the other side for each missing one.
    private func revisions(namedBy cluster: EdgeCluster, _ updates: [ClusterUpdate], missingAt side: Side) -> [Request]
    {
        let (receiver, source) = side == .site ? (site, Side.hub) : (hub, Side.site)
        let names = [cluster.latestRevision, cluster.currentRevision].compactMap(\.self) + updates.flatMap(\.revisions)
        return Set(names).subtracting([""]).sorted().flatMap { name -> [Request] in
            let key = ClusterRevision.key(namespace: cluster.namespace, name: name)
            let existence = Request(side: side, key: key, isExistenceCheck: true)
            let isMissing = completed.contains(existence) && receiver[key] == nil
            return isMissing ? [existence, Request(side: source, key: key)] : [existence]
        }
    }
}

extension LinkExchange {
    /// Creates the exchange between two snapshots, from only the objects that a link would read.
    public init(between hub: Snapshot, and site: Snapshot) {
        var plan = LinkReadPlan(site: Snapshot(LinkReadPlan.siteKinds.flatMap { site.list($0) }))
        while case let pending = plan.pending, !pending.isEmpty {
            for request in pending { plan.record((request.side == .hub ? hub : site)[request.key], for: request) }
        }
        self = plan.exchange
    }
}

public import ControlLoop
public import CorbelAPI
import Revisions

/// Determines by name what one exchange over the link needs to read, so that neither plane is asked for more: the
/// path to the hub may be slow and expensive, and a hub has many sites.
///
///     the cluster              questions
///     any                      the hub's EdgeCluster, also if the site has only the Cluster
///     run by the site          the Secrets that it names, from both planes; the hub's copies of updates that are
///                              open in either plane; of the revisions that the cluster and these updates name, those
///                              that the site lacks
///     at a restored hub     the hub's copy of every update that the site has; of the revisions that the site's
///                              cluster and updates name, those that the hub lacks
///
/// The caller answers one question after another until there is none left, and then carries out ``exchange``.
public struct LinkReading: Sendable {
    public enum Plane: Sendable, Hashable {
        case hub, site
    }

    public struct Question: Sendable, Hashable {
        public var plane: Plane
        public var key: ObjectKey
        /// Whether only the existence of the object matters. Any object then means yes.
        public var isExistenceCheck = false
    }

    /// The kinds that are read from a site in full, in this order.
    public static let heldKinds = [ClusterUpdate.groupKind, EdgeCluster.groupKind, Cluster.groupKind]

    private var hub = Snapshot()
    private var site: Snapshot
    private var answered: Set<Question> = []

    /// - Parameter site: The EdgeClusters, Clusters and ClusterUpdates that the site has. The updates must be no
    ///   newer than the EdgeClusters, as ``LinkExchange`` requires.
    public init(site: Snapshot) { self.site = site }

    /// The next object to read; `nil` once the exchange can be decided.
    public var next: Question? { open.first }

    /// The questions that can be asked now. An answer may raise further ones, but makes none needless.
    fileprivate var open: [Question] {
        for held in site.list(EdgeCluster.self) {
            let open = questions(about: held).filter { !answered.contains($0) }
            if !open.isEmpty { return open }
        }
        return site.missingCopies.map { Question(plane: .hub, key: $0) }.filter { !answered.contains($0) }
    }

    /// Records the answer to a question: `nil` if there is no such object.
    public mutating func take(_ answer: Unstructured?, to question: Question) {
        answered.insert(question)
        guard var answer else { return }
        // Only the existence of the object is known.
        if question.isExistenceCheck { answer = Unstructured(json: [:]) }
        switch question.plane {
        case .hub: hub.insert(answer, at: question.key)
        case .site: site.insert(answer, at: question.key)
        }
    }

    public var exchange: LinkExchange { LinkExchange(hub: hub, site: site) }

    /// The questions about a cluster, in an order in which each follows from the answers to earlier ones.
    private func questions(about held: EdgeCluster) -> [Question] {
        let about = [Question(plane: .hub, key: held.key)]
        guard let original: EdgeCluster = hub.get(EdgeCluster.self, namespace: held.namespace, name: held.name)
        else { return about }
        let known = updates(of: held, in: site)
        if original.isRestored {
            return about + known.map { Question(plane: .hub, key: $0.key) }
                + revisions(namedBy: held, known, lackingIn: .hub)
        }
        // Before the pivot's commit the site's copy belongs to the importer.
        guard original.plane == .site else { return about }
        // `openUpdates` lacks an update that was created just now, or by an older hub. It has the name of the
        // revision that it leads to.
        let next = original.latestRevision == original.currentRevision ? nil : original.latestRevision
        let names = original.openUpdates + known.filter { !$0.isFinal }.map(\.name) + [next].compactMap(\.self)
        let open = Set(names).sorted().map { ClusterUpdate.key(namespace: held.namespace, name: $0) }
        return about + secrets(of: original)
            + open.map { Question(plane: .hub, key: $0) }
            + revisions(namedBy: original, updates(of: held, in: hub).filter { !$0.isFinal }, lackingIn: .site)
    }

    private func updates(of cluster: EdgeCluster, in plane: Snapshot) -> [ClusterUpdate] {
        plane.list(ClusterUpdate.self, namespace: cluster.namespace).filter { $0.clusterName == cluster.name }
    }

    private func secrets(of cluster: EdgeCluster) -> [Question] {
        cluster.copiedSecretNames.sorted().flatMap { name in
            let key = Secret.key(namespace: cluster.namespace, name: name)
            return [Question(plane: .hub, key: key), Question(plane: .site, key: key)]
        }
    }

    /// Returns the questions whether a plane has each revision, and for one that it lacks, the revision from the
    /// other plane.
    private func revisions(
        namedBy cluster: EdgeCluster, _ updates: [ClusterUpdate], lackingIn plane: Plane
    ) -> [Question] {
        let (receiver, giver) = plane == .site ? (site, Plane.hub) : (hub, Plane.site)
        let names = [cluster.latestRevision, cluster.currentRevision].compactMap(\.self) + updates.flatMap(\.revisions)
        return Set(names).subtracting([""]).sorted().flatMap { name -> [Question] in
            let key = ClusterRevision.key(namespace: cluster.namespace, name: name)
            let existence = Question(plane: plane, key: key, isExistenceCheck: true)
            let isLacking = answered.contains(existence) && receiver[key] == nil
            return isLacking ? [existence, Question(plane: giver, key: key)] : [existence]
        }
    }
}

extension LinkExchange {
    /// Creates the exchange between two local snapshots, using only what a link would read of them.
    public init(between hub: Snapshot, and site: Snapshot) {
        let held = LinkReading.heldKinds.flatMap { site.list($0) }
        var reading = LinkReading(site: Snapshot(held))
        while case let open = reading.open, !open.isEmpty {
            for question in open {
                reading.take((question.plane == .hub ? hub : site)[question.key], to: question)
            }
        }
        self = reading.exchange
    }
}

extension ClusterUpdate {
    /// The revisions needed to carry out the update: the one that it leads to, and those that hosts run before it.
    var revisions: [String] { [toRevision, fromRevision] + plannedHosts.compactMap(\.from) }
}

import ControlLoop
import ControllerRuntime
import CorbelAPI
import Effects
import ClusterControllers
import PKI
import ResourceClient

/// The link between a site and its hub: reads what `LinkReading` asks for, and writes what `LinkExchange` decides.
struct SiteLink: Sendable {
    /// The largest number of exchanges in a row: an object that differs in spec and status takes two.
    private static let rounds = 4
    /// The author of the link's waits in the status of the site's EdgeCluster.
    private static let author = "link"

    /// The key that signs the hub's revisions. While it is `nil`, the site accepts every revision.
    var revisionKey: SignatureVerifier?
    private let namespace: String
    private let site: any ResourceClient
    private var known = KnownObjects()
    private let time: any TimeSource
    /// The waits of the last exchange, including those for writes that the site refused permanently.
    private var waits: [Wait] = []

    init(namespace: String, site: any ResourceClient, time: any TimeSource) {
        self.namespace = namespace
        self.site = site
        self.time = time
    }

    /// Exchanges until the site is up to date or a write fails. The hub has received the site's observations by
    /// then, even if the site has refused what the hub sent.
    mutating func exchange(with hub: any ResourceClient) async throws {
        let siteWriter = MutationWriter(client: site, manager: "site-link")
        let hubWriter = MutationWriter(client: hub, manager: "site-link")
        for _ in 0..<Self.rounds {
            let exchange = try await next(with: hub)
            var refusal: (any Error)?
            waits = exchange.waits
            var news = exchange.down[...]
            while let intent = news.popFirst() {
                do {
                    try revisionKey?.check(intent)
                    try await siteWriter.write(intent)
                } catch {
                    if let wait = LinkExchange.wait(after: error, to: intent) { waits.append(wait) }
                    refusal = refusal ?? error
                    news = exchange.rest(of: news, after: error, to: intent)
                }
            }
            for intent in exchange.up {
                if let stored = try await hubWriter.write(intent) { known.take(stored) }
            }
            if let refusal { throw refusal }
            if exchange.down.isEmpty { return }
        }
    }

    /// Writes the link's waits into the status of the site's EdgeCluster, from where they reach the hub, and returns
    /// the result. A site that does not store them still gets everything else.
    private func showingWaits(_ cluster: Unstructured) async -> Unstructured {
        var changed = cluster
        changed.setWaits(waits, by: Self.author, now: time.now)
        guard changed != cluster else { return cluster }
        return (try? await site.update(changed, subresource: .status, WriteOptions(fieldManager: "site-link")))
            ?? cluster
    }

    private mutating func next(with hub: any ResourceClient) async throws -> LinkExchange {
        var held = Snapshot()
        for kind in LinkReading.heldKinds {
            for object in try await site.list(kind, ListOptions(namespace: namespace)).items {
                held.insert(object.hasKind(EdgeCluster.groupKind) ? await showingWaits(object) : object)
            }
        }
        var reading = LinkReading(site: held)
        var asked: Set<ObjectKey> = []
        while let question = reading.next {
            if question.plane == .hub { asked.insert(question.key) }
            reading.take(try await answer(to: question, hub), to: question)
        }
        known.keep(only: asked)
        return reading.exchange
    }

    private mutating func answer(
        to question: LinkReading.Question, _ hub: any ResourceClient
    ) async throws -> Unstructured? {
        let plane = question.plane == .hub ? hub : site
        if question.isExistenceCheck { return try await plane.exists(question.key) ? Unstructured(json: [:]) : nil }
        do {
            if question.plane == .site { return try await site.get(question.key) }
            return try await known.read(question.key, from: hub)
        } catch let error as StatusError where error.reason == .notFound {
            return nil
        }
    }
}

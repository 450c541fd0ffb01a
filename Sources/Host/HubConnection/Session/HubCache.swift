import CorbelAPI
import HubSync
import ResourceClient

/// What a host has read from its hub, and whether it is still current. A response stays current until the host's
/// session reports a change or ends, and is current again if the hub confirms its version to the next session.
public struct HubCache: Sendable {
    enum Query: Sendable, Hashable {
        case object(ObjectKey)
        case list(GroupKind, ListOptions)
    }

    /// One object is a list of one, with the object's version. The only error is `notFound`.
    typealias Response = Result<ResourceList, StatusError>

    struct Entry: Sendable {
        var response: Response
        var isCurrent: Bool
        /// The uptime of the last use.
        var lastUse: Duration

        var version: String? { try? response.get().resourceVersion }
    }

    /// The number of reported changes. A response that was requested at a lower number may be out of date.
    private(set) var changes = 0
    /// How often all entries were invalidated.
    public private(set) var resyncs = 0
    private var entries: [Query: Entry] = [:]
    private(set) var hasSession = false
    /// What the request for the latest session has named, in order.
    private var offered: [(query: Query, version: CachedVersion)] = []

    subscript(query: Query) -> Entry? { entries[query] }

    /// Returns an entry, and keeps it from being evicted.
    mutating func use(_ query: Query, at uptime: Duration) -> Entry? {
        entries[query]?.lastUse = uptime
        return entries[query]
    }

    /// - Parameter start: The value of ``changes`` before the request was sent.
    mutating func store(_ response: Response, of query: Query, requestedAfter start: Int, at uptime: Duration) {
        let entry = Entry(response: response, isCurrent: hasSession && changes == start, lastUse: uptime)
        let previous = entries.updateValue(entry, forKey: query)
        guard case .object(let cluster) = query, cluster.kind == EdgeCluster.groupKind,
            (try? response.get()) != (try? previous?.response.get())
        else { return }
        // The hub reports each kind separately, but the link relies on Secrets and updates that are no older than
        // their cluster.
        for case .object(let key) in entries.keys where key != cluster && key.kind != EdgeHost.groupKind {
            entries[.object(key)]?.isCurrent = false
        }
    }

    /// Records the version that the hub has reported for an object; `nil` if it is deleted.
    mutating func record(_ version: String?, of key: ObjectKey) {
        changes += 1
        let isSame = version != nil && entries[.object(key)]?.version == version
        entries[.object(key)]?.isCurrent = isSame
        invalidateLists(of: key.kind)
    }

    mutating func invalidateLists(of kind: GroupKind) {
        for query in entries.keys { if case .list(kind, _) = query { entries[query]?.isCurrent = false } }
    }

    /// - Parameter hasSession: Whether changes are reported from now on.
    mutating func invalidateAll(hasSession: Bool) {
        self.hasSession = hasSession
        changes += 1
        resyncs += 1
        for query in entries.keys { entries[query]?.isCurrent = false }
    }

    /// Returns the versions for the hub to check when it opens a session: those of the responses that were used last.
    mutating func offerVersions() -> [CachedVersion] {
        let recent = entries.sorted { $0.value.lastUse > $1.value.lastUse }
        let all = recent.compactMap { entry in version(of: entry.key).map { (query: entry.key, version: $0) } }
        // A long list would exceed the limit for the request's headers.
        offered = Array(all.filter { $0.version.description.utf8.count <= 256 }.prefix(CachedVersion.limit))
        return offered.map { $0.version }
    }

    /// Starts a session.
    ///
    /// - Parameter outdated: The positions of the offered versions that differ at the hub; `nil` stands for all.
    mutating func resume(outdated: [Int]?) {
        invalidateAll(hasSession: true)
        guard let outdated else { return }
        for (position, offer) in offered.enumerated()
        where !outdated.contains(position) && version(of: offer.query) == offer.version {
            entries[offer.query]?.isCurrent = true
        }
    }

    private func version(of query: Query) -> CachedVersion? {
        guard let response = entries[query]?.response else { return nil }
        let objects = (try? response.get().items) ?? []
        return switch query {
        case .object(let key): CachedVersion(key.kind, name: key.name, objects: objects)
        case .list(let kind, let options): CachedVersion(kind, name: options.selectedName ?? "", objects: objects)
        }
    }

    mutating func evict(unusedSince uptime: Duration) { entries = entries.filter { $0.value.lastUse >= uptime } }
}

extension ListOptions {
    /// The name of the only object that the list can contain, which the hub checks without reading the others.
    fileprivate var selectedName: String? {
        let prefix = "metadata.name="
        guard fieldSelector.hasPrefix(prefix), !fieldSelector.contains(",") else { return nil }
        return String(fieldSelector.dropFirst(prefix.count))
    }
}

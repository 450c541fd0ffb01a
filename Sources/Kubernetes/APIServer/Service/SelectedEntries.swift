import APIMachinery
import CorbelAPI
import ResourceStore

/// Reads the objects that a query selects and the user may see, in batches at one revision, so that only one batch is
/// in memory at a time.
struct SelectedEntries: Sendable {
    /// An entry, with its object if it had to be decoded.
    struct Element: Sendable {
        var entry: StoreEntry
        var decodedObject: Unstructured?

        func object() throws -> Unstructured { try decodedObject ?? entry.decoded() }
    }

    /// How many entries are read at a time without a filter, and with one.
    private static let batchSize = 2000
    private static let filteredBatchSize = 500

    private let store: any ResourceStore
    private let index: ObjectIndex?
    private let prefix: StoreKey
    private let query: ListQuery
    private let visibility: Visibility
    /// The last key that was read.
    private var position: StoreKey?

    /// The revision at which everything is read; `nil` before the first batch, unless the query names it.
    private(set) var revision: StoreRevision?
    /// How many entries follow, selected or not; `nil` before the first batch.
    private(set) var remaining: Int?

    init(_ query: ListQuery, _ visibility: Visibility, in service: ResourceService) async throws {
        try query.validateForList()
        store = service.store
        index = service.index
        prefix = query.prefix
        self.query = query
        self.visibility = visibility
        position = query.continuation.map { StoreKey($0.after) }
        revision = query.exactRevision
        if revision == nil, let wanted = query.resourceVersion {
            // A client that names a future revision has seen another store.
            let current = try await store.currentRevision()
            guard wanted <= current else { throw StatusError.revisionTooLarge(wanted, current: current) }
        }
    }

    var isAtEnd: Bool { remaining == 0 }

    /// Whether all entries are returned, so that none has to be decoded.
    var showsEverything: Bool { query.selectsEverything && visibility.isEverything }

    /// Returns the next elements and the reader that continues after them, so that one task can read while another
    /// sends.
    func nextBatch() async throws -> ([Element], rest: SelectedEntries) {
        var rest = self
        return (try await rest.next(), rest)
    }

    /// Returns the next elements. There may be none, although more follow.
    mutating func next(atMost limit: Int = .max) async throws -> [Element] {
        let page = try await nextPage(atMost: limit)
        revision = page.revision
        remaining = page.remaining
        position = page.entries.last?.key ?? position
        let entries = await visibility.inVisibleNamespaces(page.entries)
        if query.selectsEverything, !visibility.dependsOnObject { return entries.map { Element(entry: $0) } }
        var selected: [Element] = []
        let name = query.fields.exactValue(of: ["metadata", "name"])
        for entry in entries where try (name == nil || entry.name == name) && hasSelectedLabels(entry) {
            let object = try entry.decoded()
            if query.fields.matches(object), await visibility.shows(object) {
                selected.append(Element(entry: entry, decodedObject: object))
            }
        }
        return selected
    }

    private func nextPage(atMost limit: Int) async throws -> StorePage {
        if position == nil, let page = try await index?.page(for: query) { return page }
        let size = showsEverything ? min(limit, Self.batchSize) : Self.filteredBatchSize
        do {
            // A key sorts before the longer ones that start with it.
            var page = try await store.list(
                prefix, at: revision, limit: query.exactName == nil ? size : 1, after: position)
            if query.exactName != nil { page.remaining = 0 }
            return page
        } catch let error as StatusError where error.reason == .expired {
            throw query.continuation?.expired ?? error
        }
    }

    /// Whether the label selector selects an entry. Most selectors leave out nearly all objects, and the labels can be
    /// read without decoding the rest.
    private func hasSelectedLabels(_ entry: StoreEntry) throws -> Bool {
        try query.labels == .everything || query.labels.matches(entry.decodedMetadata(["labels"]).labels)
    }
}

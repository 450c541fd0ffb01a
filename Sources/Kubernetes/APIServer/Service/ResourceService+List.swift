import APIMachinery
import CorbelAPI
import ResourceClient
import ResourceStore

/// One page of a list.
struct ListPage<Item: Sendable>: Sendable {
    var items: [Item]
    var revision: StoreRevision
    var continuation: Continuation?
    /// How many objects follow this page; `nil` if a selector makes that unknown.
    var remaining: Int?

    /// The `metadata` of the list.
    var metadata: JSONValue {
        var metadata: JSONValue = ["resourceVersion": .string(revision.resourceVersion)]
        if let continuation { metadata["continue"] = .string(continuation.token) }
        if continuation != nil { metadata["remainingItemCount"] = remaining.map { JSONValue($0) } }
        return metadata
    }
}

extension ResourceService {
    /// Returns the objects that a query selects and the user may see.
    func list(_ query: ListQuery, _ visibility: Visibility = .everything) async throws -> ListPage<Unstructured> {
        try await page(query, visibility) { try $0.object() }
    }

    /// Returns a consistent page: all objects in it, and in the pages after it, are as of one revision.
    ///
    /// Only selected and visible objects count towards the limit. A page also ends early if its objects are large.
    /// Neither its token nor its count reveals anything about hidden objects.
    func page<Item>(
        _ query: ListQuery, _ visibility: Visibility, _ item: (SelectedEntries.Element) throws -> Item
    ) async throws -> ListPage<Item> {
        let limit = query.limit == 0 ? nil : query.limit
        var budget = PageBudget(limit: limit)
        var entries = try await SelectedEntries(query, visibility, in: self)
        var items: [Item] = []
        var last: StoreKey?
        /// The number of entries read that do not fit on the page. With a selector, only these show that more follow.
        var surplus = 0
        repeat {
            for element in try await entries.next(atMost: (limit ?? .max) - items.count) {
                guard budget.admit(element.entry) else {
                    surplus += 1
                    continue
                }
                items.append(try item(element))
                last = element.entry.key
            }
        } while surplus == 0 && !entries.isAtEnd && !(entries.showsEverything && budget.isSpent)
        let revision = entries.revision ?? .initial
        let isComplete = surplus == 0 && entries.isAtEnd
        return ListPage(
            items: items, revision: revision,
            continuation: isComplete ? nil : last.map { Continuation(revision: revision, after: $0.text) },
            remaining: entries.showsEverything ? entries.remaining.map { $0 + surplus } : nil)
    }

    /// Watches the changes after a revision that may concern a query; ``observation(of:_:_:)`` interprets each of them.
    func watch(_ query: ListQuery, from revision: StoreRevision) async throws -> StoreWatch {
        try await store.watch(query.prefix, after: revision)
    }

    /// Returns what a change means for a watch with this query; `nil` if nothing.
    ///
    /// An object that starts or stops being selected and visible is reported as added or deleted, whatever the actual
    /// change was. A deleted object is reported as the watcher last saw it, with the revision of its removal.
    func observation(of change: StoreEvent, _ query: ListQuery, _ visibility: Visibility) async throws -> Observation? {
        switch change {
        case .progress(let revision): return .bookmark(revision)
        case .put(let entry, let previous):
            let wasVisible = try await isVisible(previous, query, visibility)
            if try await isVisible(entry, query, visibility) {
                return .event(wasVisible ? .modified : .added, StoredState(entry: entry, revision: entry.revision))
            }
            guard wasVisible, let previous else { return nil }
            return .event(.deleted, StoredState(entry: previous, revision: entry.revision))
        case .delete(let revision, let last):
            guard try await isVisible(last, query, visibility) else { return nil }
            return .event(.deleted, StoredState(entry: last, revision: revision))
        }
    }

    private func isVisible(_ entry: StoreEntry?, _ query: ListQuery, _ visibility: Visibility) async throws -> Bool {
        guard let entry else { return false }
        if case .namespaces(let isVisible) = visibility, await !isVisible(StoreKeys.namespace(of: entry.key)) {
            return false
        }
        if query.selectsEverything && !visibility.dependsOnObject { return true }
        let object = try shared.object(entry)
        guard query.selects(object) else { return false }
        return await visibility.shows(object)
    }
}

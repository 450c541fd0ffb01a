import CorbelAPI

// The index, and the watches and blobs that come and go with it.
extension ControllerStateMachine {
    /// Updates the index if an event has affected it, wakes its readers, and requests the inputs that it names.
    mutating func updateIndex(now: Timestamp) -> [Action] {
        guard isIndexStale, let index = cache.snapshot.index?.updated(from: cache.snapshot) else { return [] }
        isIndexStale = false
        cache.snapshot.index = index
        for (reconciler, watch) in indexReaders {
            for key in watch.affects(cache.snapshot) { wake(key, of: reconciler, now: now) }
        }
        return watchExactly(index.kinds.union(fixedKinds)) + loadExactly(index.blobs)
    }

    private mutating func watchExactly(_ wanted: Set<GroupKind>) -> [Action] {
        let (added, dropped) = (wanted.subtracting(kinds).sorted(), kinds.filter { !wanted.contains($0) })
        if added.isEmpty, dropped.isEmpty { return [] }
        kinds = wanted.sorted()
        cache.snapshot.unlistedKinds.formUnion(added)
        for kind in dropped {
            cache.forget(kind)
            listing.remove(kind)
            for (key, wait) in awaitingCache {
                awaitingCache[key]?.expectations = wait.expectations.filter { $0.kind != kind }
            }
        }
        return dropped.map { .unwatch($0) } + requestLists(of: added)
    }

    private mutating func loadExactly(_ wanted: Set<BlobReference>) -> [Action] {
        cache.snapshot.blobs = cache.snapshot.blobs.filter { wanted.contains($0.key) }
        let added = wanted.filter { cache.snapshot.blobs[$0] == nil }.sorted { $0.digest < $1.digest }
        for blob in added { cache.snapshot.blobs[blob] = .loading(failures: 0, error: nil) }
        return added.map { .load($0, after: .zero) }
    }

    /// Stores a blob or the reason why it is missing, unless it is no longer needed.
    mutating func finishLoad(of blob: BlobReference, _ result: LoadResult, random: Double) -> [Action] {
        guard case .loading(let failures, let previous)? = cache.snapshot.blobs[blob] else { return [] }
        switch result {
        case .loaded(let document):
            cache.snapshot.insert(document, as: blob)
            isIndexStale = true
            return []
        case .failed(let error):
            cache.snapshot.blobs[blob] = .loading(failures: failures + 1, error: error)
            if error != previous { isIndexStale = true }
            return [.load(blob, after: Self.backoff.delay(failures: failures + 1, random: random))]
        }
    }

    /// Whether an event of the kind's list or watch still counts. One may arrive after `unwatch`.
    func isWatched(_ kind: GroupKind) -> Bool { fixedKinds.contains(kind) || kinds.contains(kind) }
}

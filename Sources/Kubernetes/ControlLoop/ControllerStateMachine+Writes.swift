import CorbelAPI

// The results of writes, and waiting for the cache to reflect them.
extension ControllerStateMachine {
    mutating func finish(_ key: WorkKey, _ results: [WriteResult], now: Timestamp, random: Double) -> [Action] {
        guard let work = inFlight.removeValue(forKey: key), let index = index(of: key) else { return [] }
        precondition(results.count <= work.mutations.count, "\(key.key) has received more results than it has writes")
        var expectations: Set<InformerCache.Expectation> = []
        var actions: [Action] = []
        var failure: StatusError?
        let known = cache.snapshot.waits.refusals(to: key.reconciler, at: key.key)
        var refusals = known
        for (mutation, result) in zip(work.mutations, results) {
            switch result {
            case .done(let stored):
                expectations.formUnion(expectation(of: mutation, stored))
                refusals.removeAll { $0.target == mutation.target }
            case .failed(let error) where mutation.toleratesError(error): continue
            case .failed(let error):
                failure = failure ?? error
                // After a conflict or a timeout, an earlier refusal may or may not still hold, so it stays.
                guard let refusal = RefusedWrite(of: mutation, because: error) else { continue }
                refusals = refusals.filter { $0.target != refusal.target } + [refusal]
            case .noResponse:
                guard let target = mutation.target, kinds.contains(target.kind) else { continue }
                expectations.insert(.read(target))
                actions.append(.read(target))
            }
        }
        let isComplete = results.count == work.mutations.count && failure == nil
        failures[key] = isComplete ? nil : (failures[key] ?? 0) + 1
        for kind in work.relists { expectations.insert(.list(kind)) }
        waitForCache(key, until: expectations, now: now)
        // A write has shown that a kind is served by now, which its watch would notice only much later.
        let served = expectations.map(\.kind).filter { !fixedKinds.contains($0) && cache.isUnserved($0) }
        actions += requestLists(of: work.relists.union(served).sorted())
        queues[index].done(key.key)
        if !isComplete { retry(key, in: index, after: failure, now: now, random: random) }
        return refusals == known ? actions : actions + record(refusals, to: key, now: now)
    }

    private func expectation(of mutation: Mutation, _ stored: Unstructured?) -> [InformerCache.Expectation] {
        switch mutation {
        case .create, .update, .updateStatus, .applyManifest:
            guard let stored, kinds.contains(stored.groupKind) else { return [] }
            return [.version(stored.key, stored.resourceVersion)]
        case .delete(let key, let uid, _), .orphan(let key, let uid, _), .evict(let key, let uid):
            return kinds.contains(key.kind) ? [.deletion(key, uid: uid)] : []
        case .remove, .event:
            return []
        }
    }

    private mutating func waitForCache(
        _ key: WorkKey, until expectations: Set<InformerCache.Expectation>, now: Timestamp
    ) {
        let open = expectations.filter { !cache.fulfils($0) }
        // The outcome of a write without a response is unknown, so reconcile the key again whatever the read returns.
        let isInDoubt = open.contains { if case .read = $0 { true } else { false } }
        awaitingCache[key] =
            open.isEmpty ? nil : CacheWait(expectations: open, since: now, wasWoken: isInDoubt, outdatedLists: listing)
    }

    private mutating func retry(
        _ key: WorkKey, in index: Int, after failure: StatusError?, now: Timestamp, random: Double
    ) {
        let delay = Self.backoff.delay(failures: failures[key] ?? 1, random: random)
        queues[index].add(key.key, at: now + max(delay, failure?.retryAfter ?? .zero))
    }

    private func index(of key: WorkKey) -> Int? { reconcilers.firstIndex { $0.name == key.reconciler } }

    mutating func handleRead(_ key: ObjectKey, _ object: Unstructured?, now: Timestamp) {
        if let object, isWatched(key.kind) { enqueue(cache.apply(read: object).map { [$0] } ?? [], now: now) }
        for (workKey, wait) in awaitingCache where wait.expectations.contains(.read(key)) {
            var expectations = wait.expectations
            expectations.remove(.read(key))
            // The object is gone, but the watch has not reported that yet.
            if object == nil, let cached = cache.snapshot[key] {
                expectations.insert(.deletion(key, uid: cached.uid))
            }
            awaitingCache[workKey]?.expectations = expectations
        }
    }

    /// Drops the expectations about objects of a kind that was listed, since a list reads every object. The cache may
    /// never fulfil them: the store may have been restored to an older revision. A `CacheWait` that started after the
    /// list was requested continues, because the list may lack the key's writes.
    mutating func dropReadExpectations(of kind: GroupKind) {
        for (workKey, wait) in awaitingCache {
            let isOutdated = awaitingCache[workKey]?.outdatedLists.remove(kind) != nil
            if isOutdated { continue }
            awaitingCache[workKey]?.expectations = wait.expectations.filter { $0.kind != kind }
        }
    }

    /// Requests lists of these kinds, except those already in flight: the shell retries a list until it succeeds.
    mutating func requestLists(of kinds: some Sequence<GroupKind>) -> [Action] {
        kinds.filter { listing.insert($0).inserted }.map { .list($0) }
    }

    /// Ends the `CacheWait` of every key whose writes the cache has seen. A key is reconciled again if a change has
    /// woken it meanwhile. Its own writes do so if they match its predicate.
    mutating func endFulfilledCacheWaits(now: Timestamp) {
        if awaitingCache.isEmpty { return }
        let fulfilled = awaitingCache.lazy.filter { [cache] in $0.value.expectations.allSatisfy(cache.fulfils) }
        for (workKey, wait) in fulfilled.sorted(by: { $0.key < $1.key }) {
            awaitingCache[workKey] = nil
            if wait.wasWoken, let index = index(of: workKey) { wake(workKey.key, of: index, now: now) }
        }
    }

    /// Relists each kind whose watch has not delivered one of the machine's writes within `cacheLagLimit`. Only a list
    /// can detect such a broken watch.
    mutating func relistLaggingKinds(now: Timestamp) -> [Action] {
        var kinds: Set<GroupKind> = []
        for (workKey, wait) in awaitingCache where now - wait.since >= Self.cacheLagLimit {
            kinds.formUnion(wait.expectations.map(\.kind))
            awaitingCache[workKey]?.since = now
        }
        return requestLists(of: kinds.sorted())
    }
}

extension Mutation {
    /// Whether an error is an expected response, after which the work continues. A PodDisruptionBudget may refuse an
    /// eviction for now, and the reconciler reads the budget.
    func toleratesError(_ error: StatusError) -> Bool {
        if case .evict = self { error.reason == .tooManyRequests } else { false }
    }
}

import CorbelAPI

// The results of writes, and how long a key rests after them.
extension ControllerStateMachine {
    mutating func finish(_ key: WorkKey, _ results: [WriteResult], now: Timestamp, random: Double) -> [Action] {
        guard let work = inFlight.removeValue(forKey: key), let index = index(of: key) else { return [] }
        precondition(results.count <= work.mutations.count, "\(key.key) has received more results than it has writes")
        var expectations: Set<InformerCache.Expectation> = []
        var actions: [Action] = []
        var failure: StatusError?
        let known = cache.snapshot.waits.refusals(to: key.reconciler, at: key.key)
        var refusals = known
        for (intent, result) in zip(work.mutations, results) {
            switch result {
            case .done(let stored):
                expectations.formUnion(expectation(of: intent, stored))
                refusals.removeAll { $0.target == intent.target }
            case .failed(let error) where intent.toleratesError(error): continue
            case .failed(let error):
                failure = failure ?? error
                // After a conflict or a timeout, an earlier refusal may or may not still hold, so it stays.
                guard let refusal = RefusedWrite(of: intent, because: error) else { continue }
                refusals = refusals.filter { $0.target != refusal.target } + [refusal]
            case .unanswered:
                guard let target = intent.target, kinds.contains(target.kind) else { continue }
                expectations.insert(.reading(target))
                actions.append(.read(target))
            }
        }
        let isComplete = results.count == work.mutations.count && failure == nil
        failures[key] = isComplete ? nil : (failures[key] ?? 0) + 1
        for kind in work.relists { expectations.insert(.list(kind)) }
        rest(key, until: expectations, now: now)
        actions += requestLists(of: work.relists.sorted())
        queues[index].done(key.key)
        if !isComplete { retry(key, in: index, after: failure, now: now, random: random) }
        return refusals == known ? actions : actions + note(refusals, to: key, now: now)
    }

    private func expectation(of intent: Mutation, _ stored: Unstructured?) -> [InformerCache.Expectation] {
        switch intent {
        case .create, .update, .updateStatus, .applyManifest:
            guard let stored, kinds.contains(stored.groupKind) else { return [] }
            return [.version(stored.key, stored.resourceVersion)]
        case .delete(let key, let uid, _), .evict(let key, let uid):
            return kinds.contains(key.kind) ? [.deletion(key, uid: uid)] : []
        case .remove, .event:
            return []
        }
    }

    private mutating func rest(_ key: WorkKey, until expectations: Set<InformerCache.Expectation>, now: Timestamp) {
        let open = expectations.filter { !cache.fulfils($0) }
        // The outcome of an unanswered write is unknown, so reconcile the key again whatever the read returns.
        let isInDoubt = open.contains { if case .reading = $0 { true } else { false } }
        resting[key] =
            open.isEmpty ? nil : Rest(expectations: open, since: now, wasWoken: isInDoubt, outdatedLists: listing)
    }

    private mutating func retry(
        _ key: WorkKey, in index: Int, after failure: StatusError?, now: Timestamp, random: Double
    ) {
        let delay = Self.backoff.delay(failures: failures[key] ?? 1, random: random)
        queues[index].add(key.key, at: now + max(delay, failure?.retryAfter ?? .zero))
    }

    private func index(of key: WorkKey) -> Int? { reconcilers.firstIndex { $0.name == key.reconciler } }

    mutating func takeRead(_ key: ObjectKey, _ object: Unstructured?, now: Timestamp) {
        if let object { enqueue(cache.take(read: object).map { [$0] } ?? [], now: now) }
        for (workKey, rest) in resting where rest.expectations.contains(.reading(key)) {
            var expectations = rest.expectations
            expectations.remove(.reading(key))
            // The object is gone, but the watch has not reported that yet.
            if object == nil, let cached = cache.snapshot[key] {
                expectations.insert(.deletion(key, uid: cached.uid))
            }
            resting[workKey]?.expectations = expectations
        }
    }

    /// Drops the expectations about objects of a kind that was listed, since a list reads every object. The cache may
    /// never fulfil them: the store may have been restored to an older revision. A rest that began after the list was
    /// requested continues, because the list may lack the key's writes.
    mutating func dropReadExpectations(of kind: GroupKind) {
        for (workKey, rest) in resting {
            let isOutdated = resting[workKey]?.outdatedLists.remove(kind) != nil
            if isOutdated { continue }
            resting[workKey]?.expectations = rest.expectations.filter { $0.kind != kind }
        }
    }

    /// Requests lists of these kinds, except those that are already on their way: the shell repeats a list until the
    /// server answers it.
    mutating func requestLists(of kinds: some Sequence<GroupKind>) -> [Action] {
        kinds.filter { listing.insert($0).inserted }.map { .list($0) }
    }

    /// Ends the rest of every key whose writes the cache has seen. A key is reconciled again if a change has woken it
    /// meanwhile. Its own writes do so if they match its predicate.
    mutating func wakeRested(now: Timestamp) {
        if resting.isEmpty { return }
        let rested = resting.lazy.filter { [cache] in $0.value.expectations.allSatisfy(cache.fulfils) }
        for (workKey, rest) in rested.sorted(by: { $0.key < $1.key }) {
            resting[workKey] = nil
            if rest.wasWoken, let index = index(of: workKey) { wake(workKey.key, of: index, now: now) }
        }
    }

    /// Lists each kind again whose watch has failed to show one of the machine's writes for too long. Only a list can
    /// detect such a broken watch.
    mutating func relistLaggingKinds(now: Timestamp) -> [Action] {
        var kinds: Set<GroupKind> = []
        for (workKey, rest) in resting where now - rest.since >= Self.cacheLagLimit {
            kinds.formUnion(rest.expectations.map(\.kind))
            resting[workKey]?.since = now
        }
        return requestLists(of: kinds.sorted())
    }
}

extension Mutation {
    /// Whether an error is an expected answer, after which the work continues. A PodDisruptionBudget may refuse an
    /// eviction for now, and the reconciler reads the budget.
    func toleratesError(_ error: StatusError) -> Bool {
        if case .evict = self { error.reason == .tooManyRequests } else { false }
    }
}

public import CorbelAPI

// Turning cache changes into queued keys, and keys into decisions.
extension ControllerStateMachine {
    mutating func enqueue(_ changes: [CacheChange], now: Timestamp) {
        for change in changes {
            let key = change.object.key
            var matcher = ChangeMatcher(change)
            recordUnknownValue(in: change, now: now)
            if !isIndexStale, cache.snapshot.index?.isAffected(by: change) == true { isIndexStale = true }
            for (index, own, others) in primaries[key.kind] ?? []
            where matcher.matches(own) || matcher.matches(others) && !isOwnWrite(change) {
                if let old = change.old, old.generation < change.object.generation {
                    queues[index].prefer(key, now: now)
                }
                wake(key, of: index, now: now)
            }
            for (index, watch) in watches[key.kind] ?? [] where matcher.matches(watch.predicate) {
                for woken in objects(affectedBy: change, watch) { wake(woken, of: index, now: now) }
            }
        }
    }

    /// Whether one of the reconcilers made the change. This is unknown until the write's response arrives; until then
    /// the change counts as foreign.
    private func isOwnWrite(_ change: CacheChange) -> Bool {
        guard let new = change.new else { return false }
        let written = InformerCache.Expectation.version(new.key, new.resourceVersion)
        return awaitingCache.values.contains { $0.expectations.contains(written) }
    }

    /// Queues a key immediately, or for the end of its reconciler's batch period.
    mutating func wake(_ key: ObjectKey, of index: Int, now: Timestamp) {
        let period = batchPeriods[index]
        if period > .zero { queues[index].add(key, at: now + period) } else { queues[index].add(key) }
    }

    /// Returns the primary objects that a change affects. Both the old and the new object are mapped, because the
    /// change may have removed a reference.
    private func objects(affectedBy change: CacheChange, _ watch: WatchedKind) -> [ObjectKey] {
        let now = change.new.map { watch.affects($0, cache.snapshot) } ?? []
        let before = change.old.map { watch.affects($0, cache.snapshot) } ?? []
        return now == before ? now : now + before
    }

    /// Refills each queue that had to drop keys, once it has room again. Dropped keys are late, never lost.
    mutating func refillOverflowedQueues() {
        for index in queues.indices where queues[index].hasOverflowed {
            let objects = cache.snapshot.list(reconcilers[index].primary)
            queues[index].reserveRoom(for: objects.count)
            guard queues[index].hasRoom else { continue }
            queues[index].clearOverflow()
            for object in objects { queues[index].add(object.key) }
        }
    }

    mutating func decide(now: Timestamp, wallClock: Timestamp) -> [Action] {
        guard hasSynced else { return [] }
        var actions: [Action] = []
        var budget = Self.maxDecisionsPerEvent
        hasMoreToDecide = false
        for index in reconcilers.indices {
            while inFlight.count < maxInFlight {
                if budget == 0 {
                    hasMoreToDecide = true
                    return actions
                }
                guard let key = queues[index].next(now: now) else { break }
                budget -= 1
                actions += decide(key, of: index, now: now, wallClock: wallClock)
            }
        }
        // A wait may have woken a reconciler that this pass has already visited.
        hasMoreToDecide = queues.contains { $0.count > 0 }
        return actions
    }

    private mutating func decide(
        _ key: ObjectKey, of index: Int, now: Timestamp, wallClock: Timestamp
    ) -> [Action] {
        let reconciler = reconcilers[index]
        let workKey = WorkKey(reconciler.name, key)
        guard awaitingCache[workKey] == nil else {
            // `endFulfilledCacheWaits` queues the key again once the cache has caught up with the key's own writes.
            awaitingCache[workKey]?.wasWoken = true
            queues[index].done(key)
            return []
        }
        let outcome = hold(key, of: reconciler) ?? reconciler.reconcile(key, in: cache.snapshot, now: wallClock)
        var actions = record(outcome.waits, of: workKey, now: now)
        let refusals = cache.snapshot.waits.refusals(to: reconciler.name, at: key)
        if !refusals.isEmpty {
            let targets = Set(outcome.mutations.compactMap(\.target))
            actions += record(refusals.filter { targets.contains($0.target) }, to: workKey, now: now)
        }
        if let delay = outcome.requeueAfter { queues[index].add(key, at: now + delay) }
        guard !outcome.mutations.isEmpty else {
            failures[workKey] = nil
            queues[index].done(key)
            return actions
        }
        let work = Work(key: workKey, mutations: outcome.mutations, relists: outcome.relists)
        inFlight[workKey] = work
        return actions + [.perform(work)]
    }

    /// Returns the writes that the reconcilers would request if all of them ran now for every cached object. Empty if
    /// they have converged and none missed a wake-up.
    public func pendingMutations(wallClock: Timestamp) -> [(key: WorkKey, mutations: [Mutation])] {
        reconcilers.flatMap { reconciler in
            cache.snapshot.list(reconciler.primary).compactMap { object in
                let mutations = reconciler.reconcile(object.key, in: cache.snapshot, now: wallClock).mutations
                return mutations.isEmpty ? nil : (WorkKey(reconciler.name, object.key), mutations)
            }
        }
    }

    private mutating func record(_ new: [Wait], of key: WorkKey, now: Timestamp) -> [Action] {
        cache.snapshot.record(new, of: key.reconciler, at: key.key) ? publishWaits(of: key, now: now) : []
    }

    /// Records permanently refused writes. They count as waits, so that users see them outside the log too.
    mutating func record(_ refusals: [RefusedWrite], to key: WorkKey, now: Timestamp) -> [Action] {
        cache.snapshot.record(refusals, to: key.reconciler, at: key.key) ? publishWaits(of: key, now: now) : []
    }

    private mutating func publishWaits(of key: WorkKey, now: Timestamp) -> [Action] {
        for index in reconcilers.indices where reconcilers[index].name != key.reconciler {
            for woken in reconcilers[index].objectsToWake(forWaitsAt: key.key, in: cache.snapshot) {
                wake(woken, of: index, now: now)
            }
        }
        return [.waits(key, cache.snapshot.waits.of(key.reconciler, at: key.key))]
    }
}

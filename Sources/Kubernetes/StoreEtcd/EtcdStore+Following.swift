import APICore
import Effects
import Etcd
public import Logging
public import ResourceStore
import Synchronization

/// The single watch stream from etcd, which feeds all watches of the store.
///
///     following --(the stream breaks or stalls)------> reconnecting, after the last change that was seen
///     following --(those changes are compacted)------> restarted: every watch ends with `expired`
///     following --(etcd is restored from a snapshot)-> ended, with everything that knows objects by their revisions
///     reconnecting --(etcd responds)-----------------> following
extension EtcdStore {
    /// Follows etcd until the task is cancelled, and retries while etcd fails.
    ///
    /// - Throws: `conflict` if etcd was restored from a snapshot. The process then has to end and be restarted.
    public func run(logger: Logger) async throws {
        var delay = Duration.milliseconds(50)
        var isLost = false
        while true {
            let start = broadcaster.revision
            let member = client.member
            do {
                if isLost { try await resetHistory() }
                isLost = false
                try await follow(logger)
            } catch let error as StatusError {
                try Task.checkCancellation()
                if error.reason == .conflict {
                    endWatches()
                    throw error
                }
                recordLoss(error, logger)
                if error.reason == .expired { isLost = true } else { client.failOver(from: member) }
            }
            try Task.checkCancellation()
            // A stream that delivered changes was healthy, and its end says nothing about the next one.
            delay = broadcaster.revision > start ? .milliseconds(50) : delay.doubled(1, upTo: .seconds(5))
            try await time.sleep(for: delay)
        }
    }

    public func watch(_ prefix: StoreKey, after revision: StoreRevision?) async throws -> StoreWatch {
        if let revision, revision < configuration.first { throw StatusError.revisionTooOld() }
        // The broadcaster lags behind etcd, so only etcd knows which revisions lie in the future.
        var start = revision ?? configuration.first
        if revision == nil || start > broadcaster.revision {
            let current = try await currentRevision()
            if start > current { throw StatusError.revisionTooLarge(start, current: current) }
            if revision == nil { start = current }
        }
        return try await broadcaster.watch(try clamp(prefix), after: start) { [self] prefix, position in
            try await history(prefix, after: position)
        }
    }

    public func freshness(of prefix: StoreKey, since revision: StoreRevision?) async throws -> StoreFreshness {
        // A stream that has stalled looks like one without changes, so etcd has to confirm how far it should be.
        let isFollowing = try await confirmStream()
        var freshness = broadcaster.freshness(of: try clamp(prefix), since: revision)
        if !isFollowing { freshness.isUnchanged = false }
        return freshness
    }

    /// Returns whether the stream has passed a revision that etcd had at most `maximumLag` ago.
    ///
    /// One caller at a time asks etcd, well before the last confirmation ends. Until the stream has reached the new
    /// one, the last one counts, so that a busy store does not lose its caches.
    private func confirmStream() async throws -> Bool {
        func state() -> (isFollowing: Bool, isDue: Bool) {
            let now = time.uptime
            let followed = broadcaster.revision
            return confirmations.withLock { all in
                all.removeAll { now - $0.uptime > StoreFreshness.maximumLag }
                let isDue = all.last.map { now - $0.uptime > StoreFreshness.maximumLag / 4 } ?? true
                return (all.contains { $0.revision <= followed }, isDue)
            }
        }
        let known = state()
        guard known.isDue, !known.isFollowing || !isConfirming.load(ordering: .relaxed) else {
            return known.isFollowing
        }
        await confirmationAccess.enter()
        defer { confirmationAccess.leave() }
        if state().isDue {
            isConfirming.store(true, ordering: .relaxed)
            defer { isConfirming.store(false, ordering: .relaxed) }
            let now = time.uptime
            let revision = try await currentRevision()
            confirmations.withLock { $0.append((revision, now)) }
        }
        return state().isFollowing
    }

    /// Follows one stream. Returns when the stream ends, and throws when it is found dead.
    private func follow(_ logger: Logger) async throws {
        try await runTogether([{ try await self.readStream(logger) }, probeStream])
    }

    private func readStream(_ logger: Logger) async throws {
        let last = broadcaster.revision
        var stream = try await EtcdWatch.open(client, configuration.followed, after: configuration.inEtcd(last))
        // An etcd that was restored from a snapshot counts on from there. Until it reaches the old revision, the stream
        // would deliver nothing, and the changes on the way would never be reported.
        if try await currentRevision() < last { throw StatusError.repeatedRevisions }
        while let events = try await stream.next() {
            try Task.checkCancellation()
            broadcaster.publish(events.map(visible))
            if !events.isEmpty { recordChanges(logger) }
        }
        throw StatusError(.serviceUnavailable, "etcd closed the stream")
    }

    /// A connection whose peer has vanished looks like an idle one. After an interval without changes, this writes the
    /// beacon, whose change must arrive on the stream.
    private func probeStream() async throws {
        while true {
            let last = broadcaster.revision
            try await time.sleep(for: configuration.probeInterval)
            if broadcaster.revision > last { continue }
            let beacon = try await client.putBeacon(of: configuration)
            // A proxy may have kept the stream open while etcd was restored from a snapshot.
            if beacon <= last { throw StatusError.repeatedRevisions }
            try await time.sleep(for: configuration.probeInterval)
            if broadcaster.revision < beacon { throw StatusError(.timeout, "etcd's watch stream has stalled") }
        }
    }

    /// Returns once the stream has passed a revision that etcd has reached; at once for one that lies in the future.
    ///
    /// - Throws: `timeout` if the stream does not get that far within two probe intervals.
    func waitUntilFollowed(_ revision: StoreRevision) async throws {
        guard broadcaster.revision < revision, try await currentRevision() >= revision else { return }
        let pause = Duration.milliseconds(20)
        var waited = Duration.zero
        var beacon: StoreRevision?
        while broadcaster.revision < revision {
            guard waited < configuration.probeInterval * 2 else {
                throw StatusError(
                    .timeout, "etcd's watch stream has reached \(broadcaster.revision), but not yet \(revision)")
            }
            if beacon == nil, waited >= configuration.probeInterval {
                // The revision may belong to a key outside the store, which the stream does not show.
                beacon = try await client.putBeacon(of: configuration)
            }
            try await time.sleep(for: pause)
            waited += pause
        }
    }

    /// Restarts the broadcaster. The changes since the last one seen are gone, so every watch ends with `expired`.
    private func resetHistory() async throws {
        let start = try await client.putBeacon(of: configuration)
        if start <= broadcaster.revision { throw StatusError.repeatedRevisions }
        broadcaster.restart(at: start, ending: .revisionTooOld())
    }

    /// Makes all watching clients list again, from any server. No watch can start here again: an object that
    /// this process remembers by its revision may have been lost with the restore, and another object may have
    /// that revision now.
    private func endWatches() {
        let last = broadcaster.revision
        broadcaster.restart(at: last, ending: .revisionTooOld())
        broadcaster.compact(last)
    }

    /// Returns a change as the store's watches see it. A change of the beacon only advances the revision.
    private func visible(_ event: StoreEvent) -> StoreEvent {
        let event = configuration.fromEtcd(event)
        return event.key?.hasPrefix(configuration.root) ?? false ? event : .progress(event.revision)
    }
}

extension EtcdStore {
    /// Reads a batch of etcd's own history, which etcd sends immediately. A stream that does not deliver it in time is
    /// dead, and must not hold a connection forever.
    private func history(_ prefix: StoreKey, after position: StoreRevision) async throws -> StoreHistory {
        try await withThrowingTaskGroup(of: StoreHistory.self) { group in
            group.addTask { try await self.readHistory(prefix, after: position) }
            group.addTask { [time, configuration] in
                try await time.sleep(for: configuration.probeInterval * 2)
                throw StatusError(.serviceUnavailable, "etcd did not send its history after \(position) in time")
            }
            defer { group.cancelAll() }
            guard let history = try await group.next() else { preconditionFailure("the task group is empty") }
            return history
        }
    }

    /// Watches all keys of the root, regardless of `prefix`, so that the stream is certain to reach the broadcaster's
    /// revision, where reading stops.
    private func readHistory(_ prefix: StoreKey, after position: StoreRevision) async throws -> StoreHistory {
        let end = broadcaster.revision
        var budget = HistoryBudget()
        var events: [StoreEvent] = []
        var reached = position
        var stream = try await EtcdWatch.open(
            client, configuration.followed, after: configuration.inEtcd(position))
        while reached < end, !budget.isSpent {
            guard let batch = try await stream.next()?.map(visible) else { break }
            try Task.checkCancellation()
            reached = batch.last?.revision ?? reached
            for event in batch where event.key?.hasPrefix(prefix) ?? false {
                budget.add(event)
                events.append(event)
            }
        }
        if reached == position && reached < end {
            throw StatusError(
                .serviceUnavailable, "etcd immediately ended a watch after \(position)", retryAfter: .seconds(1))
        }
        return StoreHistory(events: events, through: reached)
    }
}

extension StatusError {
    /// The error for an etcd that assigns revisions a second time. Nothing that is known by its revision is
    /// valid any more.
    static let repeatedRevisions = StatusError(
        .conflict,
        "etcd was restored from a snapshot, and its revisions have gone back: this server stops, and rejoins when "
            + "it is started again")
}

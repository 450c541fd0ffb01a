import APIMachinery
import CorbelAPI
import Effects
import Logging
import ResourceClient
import Revisions

/// Adds a forecast to every update that awaits approval, one after the other.
///
/// The service runs beside the reconcilers, blocks nothing, and may be stopped at any moment: updates without a
/// forecast get one later. An update is rehearsed once. If the rehearsal fails, the update says why.
struct ForecastService: Sendable {
    let client: any ResourceClient
    let rehearser: any UpdateRehearser
    /// Returns the length of an image; `nil` if the hub does not have it.
    let imageBytes: @Sendable (_ digest: String) async throws -> Int64?
    let time: any TimeSource
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        // The UIDs of updates whose forecast the server rejects; at most as many as there are updates.
        var refused: Set<String> = []
        while true {
            do {
                let (queue, revision) = try await queue(&refused)
                if queue.isEmpty { try await demand(after: revision, except: refused) }
                for queued in queue { try await forecast(queued, &refused) }
            } catch let error as StatusError {
                logger.warning("forecasts are suspended: \(error.message); retrying")
                try await time.sleep(for: .seconds(5))
            }
        }
    }

    /// Returns the updates that need a forecast, and the revision at which they were listed.
    private func queue(_ refused: inout Set<String>) async throws -> ([ForecastDemand.QueuedUpdate], revision: String) {
        let list = try await client.list(ClusterUpdate.groupKind, ListOptions())
        let updates = list.items.map { ClusterUpdate($0) }
        refused.formIntersection(updates.map(\.uid))
        return (ForecastDemand.queue(of: updates, except: refused), list.resourceVersion)
    }

    /// Adds the forecast to an update, if it still needs one.
    private func forecast(_ queued: ForecastDemand.QueuedUpdate, _ refused: inout Set<String>) async throws {
        let history = try await client.find(ClusterUpdate.self, namespace: queued.key.namespace, names: queued.history)
        guard let update = history.first(where: { $0.key == queued.key }), update.wantsForecast,
            let outcome = try await outcome(for: update, history)
        else { return }
        if try await !write(outcome, to: update) { refused.insert(update.uid) }
    }

    /// Returns when an update needs a forecast, or when the server ends the watch.
    private func demand(after revision: String, except refused: Set<String>) async throws {
        var options = ListOptions()
        options.resourceVersion = revision
        for try await event in try await client.watch(ClusterUpdate.groupKind, options) {
            switch event {
            case .added(let object), .modified(let object):
                let update = ClusterUpdate(json: object.json)
                if update.wantsForecast, !refused.contains(update.uid) { return }
            case .deleted, .bookmark: continue
            }
        }
        try await time.sleep(for: .seconds(1))
    }

    /// Returns the outcome of the rehearsal; `nil` if it is of no use any more.
    private func outcome(
        for update: ClusterUpdate, _ history: [ClusterUpdate]
    ) async throws -> RehearsalOutcome? {
        let cluster = try await client.find(EdgeCluster.self, namespace: update.namespace, name: update.clusterName)
        let origins = update.plannedHosts.map(\.from) + [cluster?.currentRevision, update.fromRevision]
        let names = Set((origins + history.map(\.toRevision)).compactMap(\.self)).sorted()
        let revisions = try await client.find(ClusterRevision.self, namespace: update.namespace, names: names)
        let target = revisions.first { $0.name == update.toRevision }
        let image = await look(at: target.flatMap { ImageDigest.of(reference: $0.osImage) })
        let demand = ForecastDemand.change(
            of: update, cluster: cluster, revisions: revisions, history: history, imageBytes: image.bytes)
        switch demand {
        case .failure(let obstacle): return .refused(obstacle)
        case .success(let change):
            let outcome = try await rehearsal(of: change, for: update)
            guard case .forecast(let forecast)? = outcome else { return outcome }
            let hosts = try await client.find(
                EdgeHost.self, namespace: update.namespace, names: update.plannedHosts.map(\.host.name))
            let preflight = Preflight(
                of: change.plan, to: change.to, cluster: change.cluster, hosts: hosts, updates: history,
                revisions: revisions, imageBytes: image.bytes, lacksImage: image.isMissing, now: time.now)
            return .forecast(preflight.completing(forecast))
        }
    }

    /// Returns the outcome of the rehearsal; `nil` if it is of no use any more.
    private func rehearsal(of change: ProposedChange, for update: ClusterUpdate) async throws -> RehearsalOutcome? {
        try await firstResult(of: [
            { try await rehearser.rehearse(change) },
            {
                try await waitUntilObsolete(update)
                return nil
            },
        ])
    }

    /// Returns the length of an image, and whether it is known to be missing. If the length cannot be read, the
    /// forecast does without it.
    private func look(at image: String?) async -> (bytes: Int64?, isMissing: Bool) {
        guard let image else { return (nil, false) }
        do {
            let bytes = try await imageBytes(image)
            return (bytes, bytes == nil)
        } catch {
            logger.warning("cannot determine the size of the image \(image): \(error)")
            return (nil, false)
        }
    }

    /// Returns when the update is gone, or a forecast is of no use to it any more.
    private func waitUntilObsolete(_ update: ClusterUpdate) async throws {
        var options = ListOptions(namespace: update.namespace)
        options.fieldSelector = "metadata.name=\(update.name)"
        while true {
            do {
                let list = try await client.list(ClusterUpdate.groupKind, options)
                guard let present = list.items.first, canUseForecast(present, as: update) else { return }
                options.resourceVersion = list.resourceVersion
                for try await event in try await client.watch(ClusterUpdate.groupKind, options) {
                    switch event {
                    case .added(let object), .modified(let object): if !canUseForecast(object, as: update) { return }
                    case .deleted: return
                    case .bookmark: continue
                    }
                }
            } catch let error as StatusError {
                logger.debug("cannot watch the update \(update.name): \(error.message); retrying")
            }
            options.resourceVersion = ""
            try await time.sleep(for: .seconds(1))
        }
    }

    private func canUseForecast(_ object: Unstructured, as update: ClusterUpdate) -> Bool {
        object.uid == update.uid && ClusterUpdate(json: object.json).canUseForecast
    }

    /// Writes the outcome, and keeps trying while the server is busy.
    ///
    /// - Returns: `false` if the server rejects it permanently.
    private func write(_ outcome: RehearsalOutcome, to update: ClusterUpdate) async throws -> Bool {
        let patch = ForecastDemand.patch(outcome, for: update)
        while true {
            do {
                let options = WriteOptions(fieldManager: "corbel-forecast")
                _ = try await client.patch(update.key, .json, patch, subresource: nil, options)
                return true
            } catch let error as StatusError where error.isTransient || error.reason == .conflict {
                logger.debug("the forecast of \(update.name) is not written yet: \(error.message); trying again")
                try await time.sleep(for: .seconds(1))
            } catch let error as StatusError {
                logger.warning("cannot write the forecast of \(update.name): \(error.message)")
                return false
            }
        }
    }
}

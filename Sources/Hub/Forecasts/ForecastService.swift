import APIMachinery
import ControllerRuntime
public import CorbelAPI
public import Effects
public import Logging
public import Planning
public import ResourceClient
public import Revisions

/// Adds a forecast to every update that awaits approval, one at a time.
///
/// No reconciler waits for the service, and it may be stopped at any time. Each update is rehearsed once; a failure is
/// recorded in place of the forecast.
public struct ForecastService: Sendable {
    /// The length of a queue that suggests a change to a whole fleet.
    private static let burstSize = 50

    let client: any ResourceClient
    let rehearser: any UpdateRehearser
    /// Returns what the hub has of the images of a target revision, given the revision that the site runs.
    let images: @Sendable (_ target: ClusterRevision, _ current: ClusterRevision) async throws -> ImageCatalog.Images
    /// Returns a revision with the objects of its layers.
    let embedded: @Sendable (ClusterRevision) async throws -> ClusterRevision
    /// Checks the objects and container images of a cluster's next revision.
    let checkContent: @Sendable (ClusterRevision, EdgeCluster) async throws -> ContentCheck
    /// Requests the workloads of a cluster from its site.
    let workloads: @Sendable (ObjectKey) async throws -> SiteWorkloads
    let time: any TimeSource
    let logger: Logger

    public init(
        client: any ResourceClient, rehearser: any UpdateRehearser,
        images: @escaping @Sendable (ClusterRevision, ClusterRevision) async throws -> ImageCatalog.Images,
        embedded: @escaping @Sendable (ClusterRevision) async throws -> ClusterRevision,
        checkContent: @escaping @Sendable (ClusterRevision, EdgeCluster) async throws -> ContentCheck,
        workloads: @escaping @Sendable (ObjectKey) async throws -> SiteWorkloads, time: any TimeSource, logger: Logger
    ) {
        self.client = client
        self.rehearser = rehearser
        self.images = images
        self.embedded = embedded
        self.checkContent = checkContent
        self.workloads = workloads
        self.time = time
        self.logger = logger
    }

    private var errors: ObjectErrors { ObjectErrors(of: "corbel-forecast", client: client, time: time, logger: logger) }

    /// Runs until it is cancelled.
    public func run() async throws {
        // The UIDs of existing updates whose forecast the API server has rejected.
        var rejected: Set<String> = []
        while true {
            do {
                let (queue, resourceVersion) = try await queue(&rejected)
                if queue.isEmpty { try await waitForWork(after: resourceVersion, except: rejected) }
                if queue.count >= Self.burstSize { try await waitForEndOfBurst(except: rejected) }
                try await work(through: queue, &rejected)
            } catch let error as StatusError {
                logger.warning("a forecast is postponed; retrying", metadata: ["error": "\(error)"])
                try await time.sleep(for: .seconds(5))
            }
        }
    }

    /// Works for about a minute. The queue is then made anew, so that another tenant's update does not wait for hours.
    private func work(through queue: [ForecastPolicy.QueuedUpdate], _ rejected: inout Set<String>) async throws {
        let end = time.uptime + .seconds(60)
        var failure: StatusError?
        for queued in queue {
            do {
                try await forecast(queued, &rejected)
                if time.uptime > end { return }
            } catch let error as StatusError {
                failure = error
            }
        }
        if let failure { throw failure }
    }

    /// Waits while more updates keep arriving, for one to two minutes at most, so that forecasts do not delay them.
    private func waitForEndOfBurst(except rejected: Set<String>) async throws {
        let pause = Duration.seconds(2)
        var options = ListOptions()
        options.limit = 1
        for _ in 0..<30 {
            let version = try await client.list(ClusterUpdate.groupKind, options).resourceVersion
            let hasMore: Bool = try await firstResult(of: [
                {
                    try await waitForWork(after: version, except: rejected)
                    return true
                },
                {
                    try await time.sleep(for: pause)
                    return false
                },
            ])
            guard hasMore else { return }
            try await time.sleep(for: pause)
        }
    }

    /// Returns the updates that need a forecast, and the resource version of the list.
    private func queue(
        _ rejected: inout Set<String>
    ) async throws -> ([ForecastPolicy.QueuedUpdate], resourceVersion: String) {
        let list = try await client.list(ClusterUpdate.groupKind, ListOptions())
        let updates = list.items.map { ClusterUpdate($0) }
        rejected.formIntersection(updates.map(\.uid))
        return (ForecastPolicy.queue(of: updates, except: rejected), list.resourceVersion)
    }

    /// Adds the forecast to an update, if it still needs one.
    private func forecast(_ queued: ForecastPolicy.QueuedUpdate, _ rejected: inout Set<String>) async throws {
        let history = try await client.find(ClusterUpdate.self, namespace: queued.key.namespace, names: queued.history)
        guard let update = history.first(where: { $0.key == queued.key }), update.needsForecast else { return }
        var content: ContentCheck?
        var outcome: RehearsalOutcome?
        do {
            content = try await contentCheck(of: update)
            outcome = try await self.outcome(for: update, history, content)
        } catch let error where (error as? StatusError)?.isTransient != true {
            try Task.checkCancellation()
            outcome = .refused(ForecastFailure(.forecastFailed, "\(error)"))
        }
        guard let outcome else { return }
        if try await !write(outcome, content, to: update) { rejected.insert(update.uid) }
    }

    /// Returns `nil` if the update's cluster, revision or layers are missing, which the rehearsal reports.
    private func contentCheck(of update: ClusterUpdate) async throws -> ContentCheck? {
        let namespace = update.namespace
        guard let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: update.clusterName),
            let target = try await client.find(ClusterRevision.self, namespace: namespace, name: update.toRevision)
        else { return nil }
        do {
            return try await checkContent(target, cluster)
        } catch let error as StatusError where !error.isTransient {
            await errors.report(error, about: update, failedTo: "check the objects of the update")
            return nil
        }
    }

    /// Returns when an update needs a forecast, or when the server ends the watch.
    private func waitForWork(after resourceVersion: String, except rejected: Set<String>) async throws {
        var options = ListOptions()
        options.resourceVersion = resourceVersion
        for try await event in try await client.watch(ClusterUpdate.groupKind, options) {
            switch event {
            case .added(let object), .modified(let object):
                let update = ClusterUpdate(json: object.json)
                if update.needsForecast, !rejected.contains(update.uid) { return }
            case .deleted, .bookmark: continue
            }
        }
        try await time.sleep(for: .seconds(1))
    }

    /// Returns the rehearsal's outcome with the preflight findings added; `nil` if the update became obsolete.
    private func outcome(
        for update: ClusterUpdate, _ history: [ClusterUpdate], _ content: ContentCheck?
    ) async throws -> RehearsalOutcome? {
        let cluster = try await client.find(EdgeCluster.self, namespace: update.namespace, name: update.clusterName)
        let origins = update.plan.hosts.map(\.fromRevision) + [cluster?.currentRevision, update.fromRevision]
        let names = Set((origins + history.map(\.toRevision)).compactMap(\.self)).sorted()
        let revisions = try await client.find(ClusterRevision.self, namespace: update.namespace, names: names)
        // The other revisions matter only for the preflight checks, which read no objects.
        let rehearsed = Set(origins + [update.toRevision])
        var withObjects: [ClusterRevision] = []
        for revision in revisions where rehearsed.contains(revision.name) {
            do {
                withObjects.append(try await embedded(revision))
            } catch let error as StatusError where error.isTransient {
                throw error
            } catch {
                return .refused(ForecastFailure(.revisionMissing, "cannot read \(revision.name): \(error)"))
            }
        }
        let proposal = ForecastPolicy.change(
            of: update, cluster: cluster, revisions: withObjects, history: history)
        switch proposal {
        case .failure(let failure): return .refused(failure)
        case .success(var change):
            let completed = try await client.completedUpdates(in: update.namespace)
            change.durations = change.durations.borrowing(for: change.cluster, from: completed)
            let images = await images(of: change)
            if change.cluster.isAtSite, SiteWorkloads.affects(change.plan, from: change.from) {
                change.site = try await workloads(change.cluster.key)
            }
            let content = change.site.adding(to: content, for: change.plan)
            let outcome = try await rehearsal(of: change, for: update)
            guard case .forecast(let forecast)? = outcome else { return outcome }
            let hosts = try await client.find(
                EdgeHost.self, namespace: update.namespace, names: update.plan.hosts.map(\.name))
            let preflight = Preflight(
                of: change.plan, to: change.to, cluster: change.cluster, hosts: hosts, updates: history,
                revisions: revisions, imageBytes: images.system.byteCount, poolBytes: images.poolBytes,
                lacksImage: images.system.isMissing,
                lacksKubernetesImage: images.kubernetes.isMissing, content: content, now: time.now)
            var record = preflight.completing(ForecastRecord(json: forecast))
            if let bytes = images.downloadBytes {
                (record.imageBytes, record.downloadBytes) = (images.system.byteCount, bytes)
            }
            return .forecast(record.json)
        }
    }

    /// Returns the outcome of the rehearsal; `nil` if the update became obsolete first.
    private func rehearsal(of change: ProposedChange, for update: ClusterUpdate) async throws -> RehearsalOutcome? {
        try await firstResult(of: [
            { try await rehearser.rehearse(change) },
            {
                try await waitUntilObsolete(update)
                return nil
            },
        ])
    }

    /// After an error, nothing is known about the images.
    private func images(of change: ProposedChange) async -> ImageCatalog.Images {
        do {
            return try await images(change.to, change.from)
        } catch {
            logger.warning("cannot read the images", metadata: ["revision": "\(change.to.name)", "error": "\(error)"])
            return ImageCatalog.Images()
        }
    }

    /// Returns when the update is deleted or can no longer use a forecast.
    private func waitUntilObsolete(_ update: ClusterUpdate) async throws {
        var options = ListOptions(namespace: update.namespace)
        options.fieldSelector = "metadata.name=\(update.name)"
        while true {
            do {
                let list = try await client.list(ClusterUpdate.groupKind, options)
                guard let current = list.items.first, canUseForecast(current, as: update) else { return }
                options.resourceVersion = list.resourceVersion
                for try await event in try await client.watch(ClusterUpdate.groupKind, options) {
                    switch event {
                    case .added(let object), .modified(let object): if !canUseForecast(object, as: update) { return }
                    case .deleted: return
                    case .bookmark: continue
                    }
                }
            } catch let error as StatusError {
                logger.debug("cannot watch an update; retrying", metadata: metadata(update, error))
            }
            options.resourceVersion = ""
            try await time.sleep(for: .seconds(1))
        }
    }

    private func metadata(_ update: ClusterUpdate, _ error: StatusError) -> Logger.Metadata {
        [
            "namespace": "\(update.namespace)", "cluster": "\(update.clusterName)", "update": "\(update.name)",
            "error": "\(error)",
        ]
    }

    private func canUseForecast(_ object: Unstructured, as update: ClusterUpdate) -> Bool {
        object.uid == update.uid && ClusterUpdate(json: object.json).canUseForecast
    }

    /// Writes the outcome, retrying after transient errors and conflicts.
    ///
    /// - Returns: `false` if the server rejects it permanently.
    private func write(
        _ outcome: RehearsalOutcome, _ content: ContentCheck?, to update: ClusterUpdate
    ) async throws -> Bool {
        let patch = ForecastPolicy.patch(outcome, for: update, content: content)
        while true {
            do {
                let options = WriteOptions(fieldManager: "corbel-forecast")
                _ = try await client.patch(update.key, .json, patch, subresource: nil, options)
                return true
            } catch let error as StatusError where error.isTransient || error.reason == .conflict {
                logger.debug("cannot write a forecast; retrying", metadata: metadata(update, error))
                try await time.sleep(for: .seconds(1))
            } catch let error as StatusError {
                await errors.report(error, about: update, failedTo: "write the forecast")
                return false
            }
        }
    }
}

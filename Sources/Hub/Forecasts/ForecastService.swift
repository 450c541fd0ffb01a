import APIMachinery
import ControllerRuntime
public import CorbelAPI
public import Effects
public import Logging
public import Planning
public import ResourceClient
public import Revisions
import Synchronization

/// Adds a forecast to every update that awaits approval. It asks many sites at once. It rehearses one update of a
/// fleet at a time, and beside it one that somebody probably waits for.
///
/// No reconciler waits for the service, and it may be stopped at any time. Each update is rehearsed once; a failure is
/// recorded in place of the forecast.
public final class ForecastService: Sendable {
    /// The most updates of a lane whose rehearsals are urgent.
    private static let urgentLimit = 4
    /// A site that has not responded by then gives its place in the queue to the next.
    private static let slowSite = Duration.milliseconds(500)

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

    private let queue = Mutex(ForecastQueue())
    private let wakeUps = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    /// For a rehearsal, the lanes of a tenant take turns, and then the tenants.
    private let laneTurns = FairSemaphore(width: .max, clientWidth: 1, capacity: .max)
    private let urgentTurns = FairSemaphore(width: 1, clientWidth: 1, capacity: .max)
    private let fleetTurns = FairSemaphore(width: 1, clientWidth: 1, capacity: .max)
    /// The completed updates that the clusters of a project borrow durations from, with the uptime of their reading.
    private let samples = Mutex<[String: (updates: [ClusterUpdate], uptime: Duration)]>([:])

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

    /// Runs until it is cancelled. Call it once.
    ///
    /// - Parameter onUpdate: Called with every update, and with each of its changes.
    public func run(onUpdate: @escaping @Sendable (ClusterUpdate, _ isDeleted: Bool) -> Void = { _, _ in }) async throws
    {
        let reflector = Reflector(client: client, time: time, logger: logger)
        let observe: @Sendable (Unstructured, Bool) -> Void = { [self] object, isDeleted in
            onUpdate(ClusterUpdate(object), isDeleted)
            updateQueue { $0.observe(ClusterUpdate(object), isDeleted: isDeleted, uptime: time.uptime) }
        }
        let prefer: @Sendable (Unstructured) -> Void = { [self] rollout in
            updateQueue { $0.observe(FleetRollout(rollout)) }
        }
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask { [self] in
                // Only updates that are in the queue can be preferred, so rollouts are read again after each list.
                try await reflector.streamAndWatch(ClusterUpdate.groupKind, item: { observe($0, false) }) { _, _ in
                    _ = try? await client.forEachObject(of: FleetRollout.groupKind, prefer)
                } change: {
                    observe($0, $1)
                }
            }
            group.addTask {
                try await reflector.listAndWatch(FleetRollout.groupKind, list: { $0.forEach(prefer) }) { rollout, _ in
                    prefer(rollout)
                }
            }
            for await _ in wakeUps.stream {
                while let job = queue.withLock({ $0.start(uptime: time.uptime) }) {
                    group.addTask { [self] in
                        let ending = try await attempt(job)
                        updateQueue { $0.finish(job, ending) }
                    }
                }
            }
        }
    }

    private func updateQueue(_ change: (inout ForecastQueue) -> Void) {
        queue.withLock { change(&$0) }
        wakeUps.continuation.yield()
    }

    /// Runs a request to a job's site, and parks the job if that takes long.
    private func fromSite<Value: Sendable>(
        of job: ForecastQueue.Job, _ request: () async throws -> Value
    ) async throws -> Value {
        defer { updateQueue { $0.resume(job) } }
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { [self] in
                try await time.sleep(for: Self.slowSite)
                updateQueue { $0.park(job) }
            }
            defer { group.cancelAll() }
            return try await request()
        }
    }

    private func attempt(_ job: ForecastQueue.Job) async throws -> ForecastQueue.Ending {
        do {
            return try await forecast(job) ? .done : .rejected
        } catch let error as StatusError {
            logger.warning("a forecast is postponed; retrying", metadata: ["error": "\(error)"])
            try await time.sleep(for: .seconds(5))
            return .postponed
        }
    }

    /// Adds the forecast to an update, if it still needs one. Returns `false` if the server rejects the forecast.
    private func forecast(_ job: ForecastQueue.Job) async throws -> Bool {
        guard let update = try await client.find(job.key).map({ ClusterUpdate($0) }), update.needsForecast else {
            return true
        }
        let others = try await client.updates(ofCluster: update.clusterName, in: update.namespace)
        let history = others.filter { $0.name != update.name } + [update]
        var content: ContentCheck?
        var outcome: RehearsalOutcome?
        do {
            content = try await fromSite(of: job) { try await contentCheck(of: update) }
            outcome = try await self.outcome(for: update, history, content, job)
        } catch let error where (error as? StatusError)?.isTransient != true {
            try Task.checkCancellation()
            outcome = .refused(ForecastFailure(.forecastFailed, "\(error)"))
        }
        guard let outcome else { return true }
        return try await write(outcome, content, to: update)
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

    /// Finding them may read all updates of the project, so they serve for a minute.
    private func completedUpdates(in project: String) async throws -> [ClusterUpdate] {
        let known = samples.withLock { samples in
            samples = samples.filter { time.uptime - $1.uptime < .seconds(60) }
            return samples[project]?.updates
        }
        if let known { return known }
        let updates = try await client.completedUpdates(in: project)
        samples.withLock { $0[project] = (updates, time.uptime) }
        return updates
    }

    /// Returns the rehearsal's outcome with the preflight findings added; `nil` if the update became obsolete.
    private func outcome(
        for update: ClusterUpdate, _ history: [ClusterUpdate], _ content: ContentCheck?, _ job: ForecastQueue.Job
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
            let completed = try await completedUpdates(in: update.namespace)
            change.durations = change.durations.borrowing(for: change.cluster, from: completed)
            let images = await images(of: change)
            if change.cluster.isAtSite, SiteWorkloads.affects(change.plan, from: change.from) {
                let key = change.cluster.key
                change.site = try await fromSite(of: job) { try await workloads(key) }
            }
            let content = change.site.adding(to: content, for: change.plan)
            let outcome = try await rehearsal(of: change, for: update, job)
            guard case .forecast(let forecast)? = outcome else { return outcome }
            let hosts = try await client.find(
                EdgeHost.self, namespace: update.namespace, names: update.plan.hosts.map(\.name))
            let preflight = Preflight(
                of: change.plan, to: change.to, cluster: change.cluster, hosts: hosts, updates: history,
                revisions: revisions, imageBytes: images.system.byteCount, poolBytes: images.poolBytes,
                lacksImage: images.system.isMissing,
                lacksKubernetesImage: images.kubernetes.isMissing, content: content, now: time.now)
            var record = preflight.completing(ForecastRecord(json: forecast).scaled(to: change.precedents))
            if let bytes = images.downloadBytes {
                record.imageBytes = images.system.byteCount
                record.downloadBytes = bytes
            }
            return .forecast(record.json)
        }
    }

    /// Returns the outcome of the rehearsal; `nil` if the update became obsolete first.
    private func rehearsal(
        of change: ProposedChange, for update: ClusterUpdate, _ job: ForecastQueue.Job
    ) async throws -> RehearsalOutcome? {
        func size(of lane: String) -> Int { queue.withLock { $0.size(of: lane) } }
        func rehearsed() -> ProposedChange {
            size(of: job.change) > ProposedChange.fleetSize ? change.generalized : change
        }
        if let known = rehearser.knownOutcome(of: rehearsed()) { return known }
        _ = await laneTurns.enter(job.lane)
        defer { laneTurns.leave(job.lane) }
        let tenant = "\(TenantName(ofProject: update.namespace))"
        let isUrgent = size(of: job.lane) <= Self.urgentLimit
        let turns = isUrgent ? urgentTurns : fleetTurns
        _ = await turns.enter(tenant)
        defer { turns.leave(tenant) }
        try Task.checkCancellation()
        guard let current = try await client.find(update.key), canUseForecast(current, as: update) else { return nil }
        // The change may have grown meanwhile.
        let latest = rehearsed()
        return try await firstResult(of: [
            { [self] in try await rehearser.rehearse(latest, isUrgent: isUrgent) },
            { [self] in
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

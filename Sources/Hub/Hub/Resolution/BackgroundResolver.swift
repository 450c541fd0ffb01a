import CorbelAPI
import Effects
import Planning
import Revisions
import Synchronization

/// Lets the pure `EdgeClusterReconciler` use ``HubResolver``. A reconcile gets the remembered result if the input is
/// unchanged. Otherwise the work is queued, and the cluster is woken when it is done.
final class BackgroundResolver: RevisionResolver {
    /// How often failed work is repeated, and outcomes that depend on a registry are checked.
    private static let retryInterval = Duration.seconds(15)
    /// After a start, all hosts reconnect, and resolving a running cluster nearly always confirms its revision. Beyond
    /// this number of clusters, that is deferred, unless the cluster's input changes.
    static let startLimit = 200
    /// How long deferred work waits after a start.
    static let startPeriod = Duration.seconds(30)
    /// The pace of deferred work, which leaves most of a core to hosts and users.
    static let deferredInterval = Duration.milliseconds(25)

    /// The tags of an outcome. Most clusters of a project have the same.
    private struct Tags: Hashable {
        var project: String
        var results: [ResolutionRequest: EncodedResult]
    }

    private struct Job: Hashable {
        enum Kind: Hashable {
            /// A cluster with invalid profiles is also resolved as if it were new.
            case resolve(hasRunningRevision: Bool)
            case embed(revision: String)
        }

        var cluster: ObjectKey
        var kind: Kind
    }

    /// The work for one cluster.
    private struct Work {
        var inputs: [Job.Kind: ResolutionInput] = [:]
        /// The outcomes of `inputs`.
        var outcomes: [Job.Kind: HubResolver.Outcome] = [:]
        /// The revisions to embed.
        var revisions: [Job.Kind: ClusterRevision] = [:]
        /// The revisions of which the registry lacks a blob, or has one that is not a layer.
        var incomplete: Set<Job.Kind> = []
        var errors: [Job.Kind: String] = [:]
        /// The jobs that are queued or running.
        var active: Set<Job.Kind> = []
        /// The jobs that have not started.
        var queued: Set<Job.Kind> = []
        /// Whether the cluster's own spec has changed. Its jobs then overtake those of a change of the whole fleet.
        var isUrgent = false
        var hasResolved = false
        /// Whether the first resolution waits for its turn in ``releaseDeferredJobs()``.
        var isDeferred = false
    }

    private let resolver: HubResolver
    private let records: ResolutionRecords?
    private let time: any TimeSource
    /// The clusters whose record is to be written or removed.
    private let unrecorded = Mutex<Set<ObjectKey>>([])
    private let clusters = Mutex<[ObjectKey: Work]>([:])
    private let jobs = AsyncStream.makeStream(of: (job: Job, isUrgent: Bool).self)
    private let deferred = AsyncStream.makeStream(of: ObjectKey.self)
    private let finished = AsyncStream.makeStream(of: ObjectKey.self)

    init(_ resolver: HubResolver, records: ResolutionRecords? = nil, time: any TimeSource) {
        self.records = records
        self.resolver = resolver
        self.time = time
    }

    /// The clusters to reconcile again.
    var wakes: AsyncStream<ObjectKey> { finished.stream }

    // MARK: Reconciles

    func fingerprintKey(of project: String) -> [UInt8] { resolver.fingerprintKey(of: project) }

    func resolve(_ input: ResolutionInput) -> Resolution {
        let job = Job(cluster: input.cluster.key, kind: .resolve(hasRunningRevision: input.running != nil))
        let mayWait = input.running != nil && clusters.withLock { $0.count >= Self.startLimit }
        return withWork(of: job.cluster) { work in
            guard work.inputs[job.kind] != input else { return work.outcomes[job.kind]?.resolution ?? .pending([]) }
            work.isDeferred = mayWait && work.inputs.isEmpty
            work.isUrgent = false
            // The resolution as a new cluster was of an earlier spec.
            work.inputs[.resolve(hasRunningRevision: false)] = nil
            work.outcomes[.resolve(hasRunningRevision: false)] = nil
            work.inputs[job.kind] = input
            work.outcomes[job.kind] = nil
            work.errors = [:]
            if work.isDeferred { deferred.continuation.yield(job.cluster) } else { enqueue(job, &work) }
            return .pending([])
        }
    }

    func embedded(_ revision: ClusterRevision) -> ClusterRevision? {
        if let embedded = resolver.layers.embeddedIfCached(revision) { return embedded }
        let cluster = EdgeCluster.key(namespace: revision.namespace, name: revision.clusterName)
        let job = Job(cluster: cluster, kind: .embed(revision: revision.name))
        return withWork(of: cluster) { work in
            if work.incomplete.contains(job.kind) { return revision }
            if work.revisions.updateValue(revision, forKey: job.kind) == nil { enqueue(job, &work) }
            return nil
        }
    }

    func progress(of cluster: ObjectKey) -> String? {
        withWork(of: cluster) { work in
            if let error = work.errors.values.min() { return "the hub keeps trying to resolve the profiles: \(error)" }
            return work.hasResolved ? "the hub is resolving the changed profiles" : nil
        }
    }

    func expedite(_ cluster: ObjectKey) {
        release(cluster)
        update(cluster) { work in
            for kind in work.queued where !work.isUrgent {
                jobs.continuation.yield((Job(cluster: cluster, kind: kind), true))
            }
            work.isUrgent = true
            return false
        }
    }

    /// Queues the cluster's first resolution, if that was deferred.
    private func release(_ cluster: ObjectKey) {
        update(cluster) { work in
            if work.isDeferred { enqueue(Job(cluster: cluster, kind: .resolve(hasRunningRevision: true)), &work) }
            work.isDeferred = false
            return false
        }
    }

    func forget(_ cluster: ObjectKey) {
        clusters.withLock { $0[cluster] = nil }
        unrecorded.withLock { _ = $0.insert(cluster) }
    }

    private func withWork<Value: Sendable>(of cluster: ObjectKey, _ body: (inout Work) -> Value) -> Value {
        clusters.withLock { body(&$0[cluster, default: Work()]) }
    }

    private func enqueue(_ job: Job, _ work: inout Work) {
        guard work.active.insert(job.kind).inserted else { return }
        work.queued.insert(job.kind)
        jobs.continuation.yield((job, work.isUrgent))
    }

    // MARK: Working

    /// Works until it is cancelled.
    func run() async throws {
        try await runTogether([performJobs, releaseDeferredJobs, retry, writeRecords])
    }

    private func performJobs() async {
        // The clusters of one tenant, however slow, leave room for the others.
        let usual = FairSemaphore(width: 12, clientWidth: 4, capacity: .max)
        let urgent = FairSemaphore(width: 12, clientWidth: 4, capacity: .max)
        await withDiscardingTaskGroup { group in
            for await (job, isUrgent) in jobs.stream {
                let permits = isUrgent ? urgent : usual
                group.addTask {
                    let tenant = TenantName(ofProject: job.cluster.namespace).rawValue
                    guard await permits.enter(tenant) else { return }
                    defer { permits.leave(tenant) }
                    // An expedited job waits in both queues.
                    let isFirst = self.clusters.withLock { $0[job.cluster]?.queued.remove(job.kind) != nil }
                    if isFirst, !Task.isCancelled { await self.perform(job) }
                }
            }
        }
    }

    private func releaseDeferredJobs() async throws {
        try await time.sleep(for: Self.startPeriod)
        for await cluster in deferred.stream {
            release(cluster)
            try await time.sleep(for: Self.deferredInterval)
        }
    }

    private func retry() async throws {
        while true {
            try await time.sleep(for: Self.retryInterval)
            let moved = await movedTags()
            for cluster in clusters.withLock({ Array($0.keys) }) {
                update(cluster) { work in
                    if work.isDeferred { return false }
                    for kind in Self.jobsToRepeat(of: work, in: cluster.namespace, moved) {
                        enqueue(Job(cluster: cluster, kind: kind), &work)
                    }
                    return false
                }
            }
        }
    }

    /// The records are written at the pace of deferred work, so that they do not delay a change of the whole fleet.
    private func writeRecords() async throws {
        while true {
            try await time.sleep(for: Self.retryInterval)
            while let cluster = unrecorded.withLock({ $0.popFirst() }) {
                let work = clusters.withLock { $0[cluster] }
                let kind = Job.Kind.resolve(hasRunningRevision: true)
                do {
                    if let input = work?.inputs[kind], let outcome = work?.outcomes[kind] {
                        try await records?.save(outcome, of: input)
                    } else if work == nil {
                        try await records?.remove(of: cluster)
                    }
                } catch {
                    unrecorded.withLock { _ = $0.insert(cluster) }
                    break
                }
                try await time.sleep(for: Self.deferredInterval)
            }
        }
    }

    private static func jobsToRepeat(of work: Work, in project: String, _ moved: Set<Tags>) -> [Job.Kind] {
        let open: [Job.Kind] = work.inputs.keys.filter { kind in
            guard let outcome = work.outcomes[kind], work.errors[kind] == nil else { return true }
            return outcome.isVolatile || moved.contains(Tags(project: project, results: outcome.tags))
        }
        return open + Array(work.revisions.keys)
    }

    /// Returns the tags that refer to other images by now, or cannot be read.
    private func movedTags() async -> Set<Tags> {
        var all: Set<Tags> = []
        for (cluster, work) in clusters.withLock({ $0 }) {
            for outcome in work.outcomes.values where !outcome.tags.isEmpty {
                all.insert(Tags(project: cluster.namespace, results: outcome.tags))
            }
        }
        var moved: Set<Tags> = []
        for tags in all {
            let areCurrent = try? await resolver.areCurrent(tags.results, in: tags.project)
            if areCurrent != true { moved.insert(tags) }
        }
        return moved
    }

    private func perform(_ job: Job) async {
        let work = clusters.withLock { $0[job.cluster] }
        let input = work?.inputs[job.kind]
        var outcome: HubResolver.Outcome?
        var failure: (any Error)?
        var isNew = false
        do {
            if let input, work?.hasResolved == false { outcome = try? await records?.outcome(of: input) }
            if let input, outcome == nil {
                outcome = try await resolver.outcome(ofStored: input)
                isNew = true
                if work?.hasResolved == true { await readLayers(of: outcome, after: input) }
            }
            if let revision = work?.revisions[job.kind] { _ = try await resolver.embedded(revision) }
        } catch {
            failure = error
        }
        update(job.cluster) { work in
            work.active.remove(job.kind)
            guard work.inputs[job.kind] == input else {
                enqueue(job, &work)
                return false
            }
            return Self.record(outcome, failure, of: job.kind, in: &work)
        }
        if isNew { unrecorded.withLock { _ = $0.insert(job.cluster) } }
    }

    /// Reads what the plan of an update will need, which saves the cluster a turn in both queues.
    private func readLayers(of outcome: HubResolver.Outcome?, after input: ResolutionInput) async {
        guard case .resolved(let resolved)? = outcome?.resolution, let running = input.running else { return }
        var next = running
        next.spec = resolved.spec
        // The reconciler asks again for what fails here, and reports why.
        for revision in [running, next] { _ = try? await resolver.embedded(revision) }
    }

    /// Records the end of a job, and returns whether a reconcile would see a difference.
    private static func record(
        _ outcome: HubResolver.Outcome?, _ failure: (any Error)?, of kind: Job.Kind, in work: inout Work
    ) -> Bool {
        let before = work.errors.removeValue(forKey: kind)
        if let outcome {
            work.hasResolved = true
            return work.outcomes.updateValue(outcome, forKey: kind) != outcome
        }
        let reason = (failure as? StatusError)?.reason
        let isIncomplete =
            work.revisions[kind] != nil && [.notFound, .invalid, .requestEntityTooLarge].contains(reason)
        if let failure, !isIncomplete {
            work.errors[kind] = "\(failure)"
            return work.errors[kind] != before
        }
        if isIncomplete { work.incomplete.insert(kind) }
        work.revisions[kind] = nil
        return true
    }

    /// Changes the work of a cluster unless it has been forgotten, and wakes the cluster if `body` returns `true`.
    private func update(_ cluster: ObjectKey, _ body: (inout Work) -> Bool) {
        let wakes = clusters.withLock { clusters in
            guard var work = clusters.removeValue(forKey: cluster) else { return false }
            defer { clusters[cluster] = work }
            return body(&work)
        }
        if wakes { finished.continuation.yield(cluster) }
    }
}

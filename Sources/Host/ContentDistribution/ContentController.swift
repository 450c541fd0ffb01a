public import Components
public import CorbelAPI
public import Effects
public import Logging

/// Keeps the host's cache in line with its ``ContentPlan``: fetches what is missing, removes the rest, and reports
/// which revisions are complete.
public struct ContentController: Sendable {
    private static let planInterval = Duration.seconds(5)
    private static let retryInterval = Duration.seconds(15)
    /// How long the cache must be unused before content is removed, since containerd or a peer may be reading it.
    static let idleTime = Duration.seconds(300)
    /// Longer than ``idleTime``, because each attempt is a use of the cache.
    private static let attachmentRetryInterval = idleTime * 2

    let cache: ContentCache
    /// Returns the current plan; `nil` while it is unknown.
    let plan: @Sendable () async throws -> ContentPlan?
    /// Returns what makes the controller read the plan before ``planInterval`` is over.
    public var planInputs: @Sendable () -> [Input] = { [] }
    /// Returns the revisions that the host has reported as complete, perhaps before it restarted.
    let reported: @Sendable () async -> [String]
    let report: @Sendable (ContentStatus) async -> Void
    /// Whether even content outside the plan has to be kept, unless the disk is full.
    let keepsAll: @Sendable () async throws -> Bool
    let time: any TimeSource
    let logger: Logger

    public init(
        cache: ContentCache, plan: @escaping @Sendable () async throws -> ContentPlan?,
        reported: @escaping @Sendable () async -> [String], report: @escaping @Sendable (ContentStatus) async -> Void,
        keepsAll: @escaping @Sendable () async throws -> Bool = { false }, time: any TimeSource, logger: Logger
    ) {
        self.cache = cache
        self.plan = plan
        self.reported = reported
        self.report = report
        self.keepsAll = keepsAll
        self.time = time
        self.logger = logger
    }

    /// Runs until it is cancelled.
    public func run() async throws {
        var next = try await nextPlan(after: nil)
        while true {
            let current = next
            next = try await firstResult(of: [{ try await follow(current) }, { try await nextPlan(after: current) }])
        }
    }

    private func nextPlan(after current: ContentPlan?) async throws -> ContentPlan {
        while true {
            try await time.wait(for: planInputs(), atMost: Self.planInterval)
            // While the cluster cannot be read, the last plan holds.
            if let found = try? await plan(), found != current { return found }
        }
    }

    /// Follows a plan until it is cancelled, or the disk fails.
    private func follow(_ first: ContentPlan) async throws -> ContentPlan {
        var (plan, pending, hasMadeRoom) = (first, first.steps, false)
        var attachmentsDue: Duration? = time.uptime
        // Only the hub knows which images it lacks, so a revision stays complete while the hub is unreachable.
        let known = await reported()
        var status = ContentStatus(revisions: first.steps.compactMap(\.revision).filter(known.contains))
        await report(status)
        while true {
            let (failed, isFull) = try await fetch(pending, of: plan, &status)
            pending = failed
            if pending.isEmpty, let due = attachmentsDue, due <= time.uptime {
                attachmentsDue = try await fetchAttachments(of: plan) ? nil : time.uptime + Self.attachmentRetryInterval
            }
            if isFull, !hasMadeRoom {
                plan.previous = []
                pending = failed.filter(plan.steps.contains)
                status.revisions = status.revisions.filter { name in plan.needed.contains { $0.name == name } }
                hasMadeRoom = try await cache.removeAll(except: plan.items, ifIdleFor: .zero)
            } else if pending.isEmpty, try await !keepsAll() {
                // Not before, or the layers of an image that is half fetched would be removed.
                _ = try await cache.removeAll(except: plan.items, ifIdleFor: Self.idleTime)
            }
            await report(status)
            try await time.sleep(for: Self.retryInterval)
        }
    }

    /// Tries each step once. Returns the steps to try again, and whether one of them has found the disk full.
    private func fetch(
        _ steps: [ContentPlan.Step], of plan: ContentPlan, _ status: inout ContentStatus
    ) async throws -> (failed: [ContentPlan.Step], isFull: Bool) {
        var (failed, isFull): ([ContentPlan.Step], Bool) = ([], false)
        var problem: String?
        // The items of complete revisions are only refreshed, and only until the hub fails.
        let settled = plan.items(of: status.revisions)
        var isOffline = false
        for step in steps {
            do {
                for item in step.items where !(isOffline && settled.contains(item)) {
                    do {
                        try await fetch(item, reporting: status)
                        guard step.isMixed else { continue }
                        for other in try await cache.variants(of: item) { try await fetch(other, reporting: status) }
                    } catch is StatusError where settled.contains(item) {
                        isOffline = true
                    }
                }
                if let name = step.revision, !status.revisions.contains(name) { status.revisions.append(name) }
                await report(status)
            } catch {
                try Task.checkCancellation()
                isFull = isFull || (error as? EffectError)?.code == .noSpace
                failed.append(step)
                problem = problem ?? (error as? StatusError)?.message ?? "\(error)"
            }
        }
        if let problem, status.message == nil {
            logger.warning("cannot fetch the site's content", metadata: ["error": "\(problem)"])
        }
        status.message = problem
        return (failed, isFull)
    }

    /// Fetches the signatures of the plan's images, and returns whether that succeeded. No revision waits for them,
    /// since only the hub can tell that an image has none.
    private func fetchAttachments(of plan: ContentPlan) async throws -> Bool {
        do {
            for tag in try await cache.registry.attachmentTags(of: plan.items) { _ = try await cache.fetch(tag) }
            return true
        } catch {
            try Task.checkCancellation()
            logger.info("cannot fetch the signatures of images yet", metadata: ["error": "\(error)"])
            return false
        }
    }

    /// Fetches an item, and names it in the status if that takes long. An earlier failure stays there instead.
    private func fetch(_ item: ContentItem, reporting status: ContentStatus) async throws {
        let announce: @Sendable () async throws -> Void = {
            try await time.sleep(for: .seconds(10))
            await report(ContentStatus(revisions: status.revisions, message: status.message ?? "fetching \(item)"))
            await Signal().wait()
        }
        try await runTogether([{ _ = try await cache.fetch(item) }, announce])
        try Task.checkCancellation()
    }
}

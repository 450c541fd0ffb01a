import Components
public import Effects
public import Logging
import ResourceClient
public import ResourceStore

/// Compacts the history of the store, as kube-apiserver does: every five minutes, everything older than five minutes.
///
/// Clients that page through a list or resume a watch have at least that long; after that they receive a 410 and have
/// to list again. Several servers may each run this on one store; the newest compaction revision wins.
public struct HistoryCompactor: Sendable {
    private static let interval = Duration.seconds(300)

    private let store: any ResourceStore
    private let time: any TimeSource
    private let logger: Logger

    public init(store: any ResourceStore, time: any TimeSource, logger: Logger) {
        self.store = store
        self.time = time
        self.logger = logger
    }

    /// Runs until it is cancelled.
    public func run() async throws {
        var schedule = CompactionSchedule()
        try await runPeriodically(
            to: "compact the store's history", every: Self.interval, time: time, logger: logger
        ) {
            if let revision = schedule.revisionToCompact(at: try await store.currentRevision()) {
                try await store.compact(revision)
            }
        }
    }
}

/// Selects the history to compact: everything before the revision that the store had at the previous check.
struct CompactionSchedule {
    private var last: StoreRevision?

    /// Returns the revision to compact to, if any, given the current revision of the store.
    mutating func revisionToCompact(at revision: StoreRevision) -> StoreRevision? {
        defer { last = revision }
        return last
    }
}

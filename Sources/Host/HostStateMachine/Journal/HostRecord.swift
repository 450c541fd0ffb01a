public import CorbelAPI

/// The state that results from replaying the journal.
public struct HostRecord: Sendable, Hashable {
    /// The number of finished tasks to remember, for reports.
    public static let finishedLimit = 16

    /// The highest fencing token seen so far.
    public var fencingToken = FencingToken()
    public var running: HostState?
    public var committed: Slot?
    /// The digests of images that failed on this host, sorted.
    public var failedImages: [String] = []
    /// The task in progress.
    public var current: TaskProgress?
    /// The most recently finished tasks, newest last.
    public var finished: [HostTaskStatus] = []

    public init() {}

    /// The committed slot to assume if the boot variables are lost: `committed`, or else the slot that the current task
    /// is leaving.
    var lastGoodSlot: Slot? { committed ?? current?.newSlot?.other }

    mutating func apply(_ entry: JournalEntry) {
        switch entry {
        case .progress(let progress): current = progress
        case .finished(let status): finish(status)
        case .leftCluster(let status):
            (current, running, fencingToken) = (nil, nil, FencingToken())
            finished = [status]
        case .running(let state): running = state
        case .fencingToken(let token): fencingToken = max(fencingToken, token)
        case .failedImage(let digest):
            if !failedImages.contains(digest) { failedImages = (failedImages + [digest]).sorted() }
        case .clearedImage(let digest): failedImages.removeAll { $0 == digest }
        case .committed(let slot): committed = slot
        }
    }

    private mutating func finish(_ status: HostTaskStatus) {
        if current?.task.id == status.id { current = nil }
        finished.removeAll { $0.id == status.id }
        finished = (finished + [status]).suffix(Self.finishedLimit)
    }

    /// The compacted journal, which reproduces this record. `running`, `failedImages` and the last finished task appear
    /// twice, so that one corrupted line cannot make the host repeat a task or boot a failed image again.
    public var entries: [JournalEntry] {
        let failed = failedImages.map(JournalEntry.failedImage)
        var entries: [JournalEntry] = [.fencingToken(fencingToken), .running(running)] + failed
        entries += finished.map(JournalEntry.finished)
        if let committed { entries.append(.committed(committed)) }
        if let last = finished.last { entries.append(.finished(last)) }
        if let current { entries.append(.progress(current)) }
        return entries + [.running(running)] + failed
    }
}

import Effects
import ResourceStore
import Synchronization

/// Ends watches at their time limit, and sends a bookmark every minute to clients that want them, so that idle watchers
/// can resume from a recent revision.
///
/// Thousands of watches are open at a time. One task checks all of them once a second; a timer task for each would
/// account for a quarter of an idle watch's memory.
final class WatchTimers: Sendable {
    private static let checkInterval = Duration.seconds(1)
    private static let bookmarkInterval = Duration.seconds(60)

    private struct Entry {
        let changes: StoreWatch
        let deadline: Duration
        /// When the next bookmark is due; `nil` if the client does not want any.
        var bookmark: Duration?
    }

    private struct State {
        var lastID = 0
        var entries: [Int: Entry] = [:]
    }

    private let time: any TimeSource
    private let state = Mutex(State())

    init(time: any TimeSource) { self.time = time }

    /// Starts the timeout and the bookmarks of a watch.
    ///
    /// - Returns: The ID to pass to ``unregister(_:)``.
    func register(_ changes: StoreWatch, for limit: Duration, wantsBookmarks: Bool) -> Int {
        let now = time.uptime
        let bookmark = wantsBookmarks ? now + Self.bookmarkInterval : nil
        return state.withLock { state in
            state.lastID += 1
            state.entries[state.lastID] = Entry(changes: changes, deadline: now + limit, bookmark: bookmark)
            return state.lastID
        }
    }

    func unregister(_ id: Int) {
        // Release what the watch holds outside the lock.
        _ = state.withLock { $0.entries.removeValue(forKey: id) }
    }

    /// Runs until it is cancelled.
    func run() async throws {
        while true {
            check()
            try await time.sleep(for: Self.checkInterval)
        }
    }

    private func check() {
        let now = time.uptime
        var expired: [StoreWatch] = []
        var needingBookmark: [StoreWatch] = []
        state.withLock { state in
            for (id, entry) in state.entries {
                if entry.deadline <= now {
                    expired.append(entry.changes)
                } else if let bookmark = entry.bookmark, bookmark <= now {
                    state.entries[id]?.bookmark = now + Self.bookmarkInterval
                    needingBookmark.append(entry.changes)
                }
            }
        }
        for changes in expired { changes.ending() }
        for changes in needingBookmark { changes.requestProgress() }
    }
}

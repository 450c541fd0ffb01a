public import ControlLoop
public import CorbelAPI

// Waits as recorded in `status.waits`, for display.
extension Wait {
    /// The maximum number of waits per author in a status. An oversized status would be rejected.
    private static let shownLimit = 500
    private static let textLimit = 4096

    /// Returns the element of `status.waits` that shows the wait.
    fileprivate func recorded(by author: String) -> RecordedWait {
        var recorded = RecordedWait(
            reason: reason, message: Self.truncated(message), on: on?.description ?? "", since: since,
            unblockedBy: Self.truncated(unblockedBy))
        recorded.author = author
        return recorded
    }

    /// Truncates `text` to `textLimit` bytes. Messages may quote other components at any length.
    static func truncated(_ text: String) -> String {
        guard text.utf8.count > textLimit else { return text }
        return String(repairing: text.utf8.prefix(textLimit - 3)) + "..."
    }

    /// Returns the waits up to the limit, followed by the number of those left out.
    fileprivate static func shown(of waits: [Wait]) -> [Wait] {
        guard waits.count > shownLimit else { return waits }
        let more = Wait(
            .moreWaits, "\(waits.count - shownLimit) more waits are not shown",
            unblockedBy: "the waits that are shown end")
        return waits.prefix(shownLimit) + [more]
    }
}

extension Resource {
    /// Replaces the waits of `author` and leaves those of other authors alone. A wait that continues keeps its start
    /// time and its deadline, also under a new leader.
    public mutating func setWaits(_ waits: [Wait], by author: String, now: Timestamp) {
        let present = self.waits
        let own = present.filter { $0.author == author }
        let new = Wait.shown(of: waits).map { wait in
            var entry = wait.recorded(by: author)
            let known = own.first { $0.reason == wait.reason && $0.on == entry.on }
            entry.since = wait.since ?? known?.since ?? now
            entry.deadline = known?.deadline ?? now + wait.reason.limit
            return entry
        }
        let all = (present.filter { $0.author != author } + new).deduplicated()
        // Sort by author, so that two authors that write in turn do not undo each other's order. The sort is stable.
        self.waits = all.sorted { $0.author < $1.author }
    }
}

extension Array where Element == RecordedWait {
    /// Returns the waits without duplicates: two reconcilers may wait for the same thing.
    fileprivate func deduplicated() -> [RecordedWait] {
        // Comparing is faster than hashing, unless a site reports a large number of waits.
        if count < 16 { return indices.filter { !self[..<$0].contains(self[$0]) }.map { self[$0] } }
        var seen: Set<RecordedWait> = []
        return filter { seen.insert($0).inserted }
    }
}

import APICore

extension StoreRevision {
    /// Checks that this revision is neither compacted nor in the future.
    ///
    /// - Throws: `expired` below `compacted`, `timeout` with the cause `ResourceVersionTooLarge` above `current`.
    public func check(compacted: StoreRevision, current: StoreRevision) throws {
        if self < compacted { throw StatusError.revisionTooOld() }
        if self > current { throw StatusError.revisionTooLarge(self, current: current) }
    }
}

extension StoreExpectation {
    /// Returns whether the store is in the state that the write relies on.
    ///
    /// - Parameters:
    ///   - current: The revision of the entry under the key to be written; `nil` if there is none.
    ///   - other: Returns the revision of another key.
    public func isMet(
        by current: StoreRevision?, revision other: (StoreKey) throws -> StoreRevision?
    ) rethrows -> Bool {
        switch self {
        case .absent: current == nil
        case .absentWhile(let key, let revision): try current == nil && other(key) == revision
        case .revision(let revision): current == revision
        }
    }
}

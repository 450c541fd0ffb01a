import ControlLoop
import CorbelAPI
import Synchronization

/// The reflectors that list and watch the kinds, one for each kind. A new reflector replaces the previous
/// one, so that a slow server does not accumulate watches.
final class Reflectors: Sendable {
    private struct Entry {
        var reflector: CancellableWork
        var isListing = true
        /// The number of consecutive watches that have expired soon after their list.
        var expiries = 0
    }

    private let entries = Mutex<[GroupKind: Entry]>([:])
    private let handler: @Sendable (ControllerStateMachine.Event) -> Void

    init(report: @escaping @Sendable (ControllerStateMachine.Event) -> Void) { self.handler = report }

    /// Ends the reflector of a kind and returns its replacement. Returns `nil` while the current one is
    /// still listing: a list that takes long would otherwise be restarted again and again, and never complete.
    func replace(_ kind: GroupKind) -> CancellableWork? {
        let change = entries.withLock { entries -> (old: CancellableWork?, new: CancellableWork)? in
            let entry = entries[kind]
            guard entry?.isListing != true else { return nil }
            let new = CancellableWork()
            entries[kind] = Entry(reflector: new, expiries: entry?.expiries ?? 0)
            return (entry?.reflector, new)
        }
        change?.old?.end()
        return change?.new
    }

    /// Ends the reflector of a kind that is no longer watched.
    func remove(_ kind: GroupKind) { entries.withLock { $0.removeValue(forKey: kind) }?.reflector.end() }

    /// Reports an event of a reflector, unless the reflector has been replaced. A late event about an object that the
    /// newer list lacks would bring the object back permanently, since its deletion would never be reported.
    func report(_ event: ControllerStateMachine.Event, of kind: GroupKind, by reflector: CancellableWork) {
        entries.withLock { entries in
            guard entries[kind]?.reflector === reflector else { return }
            if case .listed = event { entries[kind]?.isListing = false }
            handler(event)
        }
    }

    /// Counts an expired watch and returns the number of consecutive ones before it.
    ///
    /// - Parameter isSoon: Whether the watch expired soon after its list. One that lasted restarts the count.
    func countExpiry(of kind: GroupKind, isSoon: Bool) -> Int {
        entries.withLock { entries in
            let before = isSoon ? entries[kind]?.expiries ?? 0 : 0
            entries[kind]?.expiries = before + 1
            return before
        }
    }
}

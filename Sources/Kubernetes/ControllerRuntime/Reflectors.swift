import ControlLoop
import CorbelAPI
import Synchronization

/// The reflectors that list and watch the kinds, one for each kind. A new reflector takes the place of the previous
/// one, so that a slow server does not accumulate watches.
final class Reflectors: Sendable {
    private struct Place {
        var reflector: CancellableWork
        var isListing = true
        /// The number of consecutive watches that have expired soon after their list.
        var expiries = 0
    }

    private let places = Mutex<[GroupKind: Place]>([:])
    private let report: @Sendable (ControllerStateMachine.Event) -> Void

    init(report: @escaping @Sendable (ControllerStateMachine.Event) -> Void) { self.report = report }

    /// Ends the reflector of a kind and returns the one to run in its place. Returns `nil` while the present one is
    /// still listing: a list that takes long would otherwise be restarted again and again, and never complete.
    func replace(_ kind: GroupKind) -> CancellableWork? {
        let change = places.withLock { places -> (old: CancellableWork?, new: CancellableWork)? in
            let place = places[kind]
            guard place?.isListing != true else { return nil }
            let new = CancellableWork()
            places[kind] = Place(reflector: new, expiries: place?.expiries ?? 0)
            return (place?.reflector, new)
        }
        change?.old?.end()
        return change?.new
    }

    /// Reports an event of a reflector, unless the reflector has been replaced. A late event about an object that the
    /// newer list lacks would bring the object back permanently, since its deletion would never be reported.
    func tell(_ event: ControllerStateMachine.Event, of kind: GroupKind, by reflector: CancellableWork) {
        places.withLock { places in
            guard places[kind]?.reflector === reflector else { return }
            if case .listed = event { places[kind]?.isListing = false }
            report(event)
        }
    }

    /// Counts an expired watch and returns the number of consecutive ones before it.
    ///
    /// - Parameter isSoon: Whether the watch expired soon after its list. One that lasted restarts the count.
    func countExpiry(of kind: GroupKind, isSoon: Bool) -> Int {
        places.withLock { places in
            let before = isSoon ? places[kind]?.expiries ?? 0 : 0
            places[kind]?.expiries = before + 1
            return before
        }
    }
}

public import CorbelAPI

/// Events by due time, in a binary heap. Events due at the same moment happen in the order in which they were
/// scheduled.
///
/// Its methods are inlinable so that they are specialised for the simulator's events.
public struct EventQueue<Event: Sendable>: Sendable {
    @usableFromInline var heap: [(moment: Timestamp, number: UInt64, event: Event)] = []
    @usableFromInline var scheduled: UInt64 = 0

    public init() {}

    /// When the next event is due.
    @inlinable public var next: Timestamp? { heap.isEmpty ? nil : heap[0].moment }

    @inlinable public mutating func schedule(_ event: Event, at moment: Timestamp) {
        scheduled += 1
        heap.append((moment, scheduled, event))
        var child = heap.count - 1
        while child > 0, isBefore(child, (child - 1) / 2) {
            heap.swapAt(child, (child - 1) / 2)
            child = (child - 1) / 2
        }
    }

    /// Compares two entries in place, since an event is large.
    @inlinable func isBefore(_ one: Int, _ other: Int) -> Bool {
        (heap[one].moment, heap[one].number) < (heap[other].moment, heap[other].number)
    }

    /// Removes and returns the next event.
    @inlinable public mutating func popFirst() -> (moment: Timestamp, event: Event)? {
        if heap.isEmpty { return nil }
        // An event is large, so it is moved and not copied.
        heap.swapAt(0, heap.count - 1)
        let first = heap.removeLast()
        siftDown()
        return (first.moment, first.event)
    }

    @inlinable mutating func siftDown() {
        var parent = 0
        while true {
            let left = 2 * parent + 1
            guard left < heap.count else { return }
            let right = left + 1
            let child = right < heap.count && isBefore(right, left) ? right : left
            guard isBefore(child, parent) else { return }
            heap.swapAt(parent, child)
            parent = child
        }
    }
}

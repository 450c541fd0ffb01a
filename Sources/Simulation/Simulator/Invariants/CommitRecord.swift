import CorbelAPI
import HostStateMachine

/// Tracks the slot that a host's agent has committed. After a failed commit the agent cannot know whether it took
/// effect, so the previous slot is valid too.
struct CommitRecord {
    private var last = Slot.a
    private var before = Slot.a
    private var isInDoubt = false

    mutating func commits(_ slot: Slot) {
        if slot == last { return }
        (before, last, isInDoubt) = (last, slot, false)
    }

    mutating func fails() { isInDoubt = true }

    func holds(_ slot: Slot) -> Bool { slot == last || isInDoubt && slot == before }
}

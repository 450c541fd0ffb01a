public import CorbelAPI

/// The boot loader's information about the slots.
///
/// There are two copies, each in its own block with a sequence number and a checksum (``BootBlocks``). A write
/// overwrites the older copy in place, so that a torn write leaves the newer one intact. Writing in place matters: a
/// boot loader does not replay a file system's journal, so it would not see a file that was just replaced by a rename.
public struct BootVariables: Sendable, Hashable {
    /// What the boot loader may do with one slot.
    public struct SlotFlags: Sendable, Hashable {
        /// The remaining boot attempts, which the boot loader decrements before each boot. The agent restores the tries
        /// of a good slot once the machine has stayed up. A good slot with one try left is skipped once; a good slot
        /// with none boots without being counted, as on a new disk.
        public var triesLeft: Int
        /// Whether the slot has passed validation.
        public var isSuccessful: Bool
        /// Whether the slot has failed validation. The boot loader skips a failed slot.
        public var isFailed: Bool

        public init(triesLeft: Int = 0, isSuccessful: Bool = false, isFailed: Bool = false) {
            self.triesLeft = triesLeft
            self.isSuccessful = isSuccessful
            self.isFailed = isFailed
        }

        /// A good slot with all of its tries.
        static let good = SlotFlags(triesLeft: goodTries, isSuccessful: true)

        /// Whether the boot loader may start the slot.
        var isBootable: Bool { !isFailed && (isSuccessful || triesLeft > 0) }
    }

    /// The tries of a good slot. This is the boot loader's maximum, so that a series of power failures is rarely
    /// mistaken for a system that no longer boots.
    public static let goodTries = 9

    /// Increases with every write by the agent. The copy with the higher number is current.
    public var sequence: UInt64
    /// The slot that is known to be good. It is never written.
    public var committed: Slot
    /// The slot that the boot loader tries first.
    public var first: Slot
    public var a: SlotFlags
    public var b: SlotFlags

    /// Creates the variables of a host that has booted only `committed` so far.
    public init(committed: Slot) {
        sequence = 1
        self.committed = committed
        first = committed
        a = SlotFlags()
        b = SlotFlags()
        self[committed] = .good
    }

    init(sequence: UInt64, committed: Slot, first: Slot, a: SlotFlags, b: SlotFlags) {
        self.sequence = sequence
        self.committed = committed
        self.first = first
        self.a = a
        self.b = b
    }

    public subscript(slot: Slot) -> SlotFlags {
        get { slot == .a ? a : b }
        set {
            switch slot {
            case .a: a = newValue
            case .b: b = newValue
            }
        }
    }

    /// The slots in the order in which the boot loader tries them.
    public var order: [Slot] { [first, first.other] }
}

extension BootVariables {
    /// Returns variables that make `spare` unbootable before it is written. The other slot becomes the committed one.
    func closing(_ spare: SpareSlot) -> BootVariables {
        var next = self
        next.committed = spare.slot.other
        next.first = next.committed
        next[spare.slot] = SlotFlags()
        return next
    }

    /// Returns variables that let the boot loader try `slot` up to `tries` times before it falls back to the
    /// committed one.
    func trying(_ slot: Slot, tries: Int) -> BootVariables {
        var next = self
        next.first = slot
        next[slot] = SlotFlags(triesLeft: tries)
        return next
    }

    /// Returns variables that start the committed slot at the next boot.
    func returning(from slot: Slot, isFailed: Bool) -> BootVariables {
        precondition(slot != committed, "a host cannot roll back from its committed slot")
        var next = self
        next.first = committed
        next[slot] = SlotFlags(isFailed: isFailed)
        return next
    }

    /// Returns variables in which `slot` is committed.
    func committing(_ slot: Slot) -> BootVariables {
        var next = self
        next.committed = slot
        next.first = slot
        next[slot] = .good
        return next
    }

    /// Returns variables that restore all tries of the good slot `booted`. If the boot loader fell back to `booted`,
    /// the committed slot gets one more boot before the next fallback.
    func restoringTries(of booted: Slot) -> BootVariables {
        var next = self
        next[booted] = .good
        if booted != committed { next[committed].triesLeft = min(next[committed].triesLeft, 2) }
        return next
    }
}

public import CorbelAPI

/// The slot that may be written: neither booted nor committed.
///
/// Only this module creates one, and only while there is such a slot. An action that writes a slot takes a
/// `SpareSlot`, so writing the only good slot cannot be expressed.
public struct SpareSlot: Sendable, Hashable {
    public let slot: Slot

    /// Creates the spare slot; `nil` while the booted slot is on trial, since one slot is then in use and the other
    /// is the only good one.
    init?(booted: Slot, committed: Slot) {
        guard booted == committed else { return nil }
        slot = committed.other
    }
}

/// The content of a slot, according to the label that is written after everything else in the slot.
public struct SlotContent: Sendable, Hashable {
    public var version: String
    /// The digest of the image that the slot was written from, `sha256:` and 64 hexadecimal digits. It is empty
    /// in agent mode.
    public var digest: String
    /// Whether the slot was written completely.
    public var isComplete: Bool

    public init(version: String, digest: String, isComplete: Bool = true) {
        self.version = version
        self.digest = digest
        self.isComplete = isComplete
    }

    /// The content, as the API shows it.
    public var status: SlotStatus.Content {
        SlotStatus.Content {
            $0.version = version
            $0.digest = digest
            $0.state = isComplete ? .complete : .incomplete
        }
    }
}

/// The content of both slots; `nil` for a slot without a readable label.
public struct HostSlots: Sendable, Hashable {
    public var a: SlotContent?
    public var b: SlotContent?

    public init(a: SlotContent? = nil, b: SlotContent? = nil) {
        self.a = a
        self.b = b
    }

    public subscript(slot: Slot) -> SlotContent? {
        get { slot == .a ? a : b }
        set {
            switch slot {
            case .a: a = newValue
            case .b: b = newValue
            }
        }
    }
}

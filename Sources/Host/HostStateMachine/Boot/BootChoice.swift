public import CorbelAPI

/// The slot that the boot loader chooses from the boot variables. GRUB's script (`grub.cfg`) and the
/// simulated boot loaders follow the same rules.
///
///     the first slot in order              | then
///     on trial or good, with tries left    | it boots, and loses one try
///     good, with its last try              | it is skipped, and its tries are restored
///     good, with none                      | it boots: its agent does not restore tries
///     on trial without tries, or failed    | it is skipped
///
/// If both slots are skipped, the committed slot boots. If both copies are damaged, slot A boots. A good slot is
/// skipped for only one boot, since power failures may have used up its tries, and the other slot may not boot either.
public struct BootChoice: Sendable, Hashable {
    public let slot: Slot
    /// The write that must be durable before the slot is started. Without it, a slot that never boots would be tried
    /// forever.
    public let write: BootWrite?

    public static func choose(_ blocks: BootBlocks) -> BootChoice {
        guard let variables = blocks.current else { return BootChoice(slot: .a, write: nil) }
        var next = variables
        let slot = next.useTry() ?? variables.committed
        return BootChoice(slot: slot, write: next == variables ? nil : blocks.writeInPlace(next))
    }
}

extension BootVariables {
    /// Returns the slot to boot and decrements its tries; `nil` if both slots are skipped.
    fileprivate mutating func useTry() -> Slot? {
        for slot in order where self[slot].isBootable {
            if self[slot].isSuccessful, self[slot].triesLeft == 1 {
                self[slot].triesLeft = Self.goodTries
                continue
            }
            self[slot].triesLeft = max(0, self[slot].triesLeft - 1)
            return slot
        }
        return nil
    }
}

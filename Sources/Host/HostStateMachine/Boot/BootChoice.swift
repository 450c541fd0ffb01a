/// The slot that the boot loader chooses from the boot variables. GRUB's script (`packaging/boot/grub.cfg`) and the
/// simulated boot loaders follow the same rules.
///
///     the first slot in order              | then
///     on trial or good, with tries left    | it is started, and has one less
///     good, with its last try              | it is passed over, and has all of them again
///     good, with none                      | it is started: its agent does not give tries back
///     on trial without tries, or failed    | it is passed over
///
/// If both slots are passed over, the committed one is started, and if both copies are damaged, slot A. A good slot is
/// passed over only once in a while, since power cuts may have used up its tries, and the other may not start either.
public struct BootChoice: Sendable, Hashable {
    public let slot: Slot
    /// The write that must be durable before the slot is started. Without it, a slot that never comes up would be
    /// tried forever.
    public let write: BootWrite?

    public static func choose(_ blocks: BootBlocks) -> BootChoice {
        guard let variables = blocks.current else { return BootChoice(slot: .a, write: nil) }
        var next = variables
        let slot = next.useTry() ?? variables.committed
        return BootChoice(slot: slot, write: next == variables ? nil : blocks.writeInPlace(next))
    }
}

extension BootVariables {
    /// Takes a try away from the slot to start; `nil` if both are passed over.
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

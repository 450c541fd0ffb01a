public import CorbelAPI
public import Effects
import HostStateMachine

/// The slots and the boot loader of a host in agent mode: its own system is slot A, which is always good, and there is
/// no other. It touches neither the disk nor the machine's boot loader.
public struct UnmanagedSystem: SlotStore, BootLoader {
    private static let refusal = EffectError(.invalid, "a host in agent mode has no slots")

    public init() {}

    public func bootedSlot() async throws -> Slot { .a }

    public func content(of slot: Slot) async throws -> SlotState {
        slot == .a ? .complete(SlotImage(version: "unmanaged", digest: "", byteCount: 0)) : .empty
    }

    public func read(_ range: Range<Int64>, of slot: Slot) async throws -> [UInt8] { throw Self.refusal }

    public func inactiveSlotCapacity() async throws -> Int64? { nil }

    public func openInactiveSlot(for image: SlotImage) async throws -> any SlotWriter { throw Self.refusal }

    public func readBlock(_ index: Int) async throws -> [UInt8] {
        let blocks = BootBlocks.initial(committed: .a)
        return index == 0 ? blocks.first : blocks.second
    }

    public func writeBlock(_ index: Int, _ bytes: [UInt8]) async throws { throw Self.refusal }
}

public import CorbelAPI

/// A write of one copy of the boot variables. It must not touch anything else.
public struct BootWrite: Sendable, Hashable {
    /// 0 or 1.
    public let copy: Int
    /// ``BootVariables/blockSize`` bytes, to be written in place and synced.
    public let bytes: [UInt8]
    public let variables: BootVariables
}

/// The two copies of the boot variables, as bytes.
public struct BootBlocks: Sendable, Hashable {
    private var copies: [Copy]

    /// A block and the variables in it; `nil` if the block is damaged.
    private struct Copy: Sendable, Hashable {
        let bytes: [UInt8]
        let variables: BootVariables?

        init(_ bytes: [UInt8]) {
            self.bytes = bytes
            variables = BootVariables.decode(bytes)
        }
    }

    public var first: [UInt8] { copies[0].bytes }
    public var second: [UInt8] { copies[1].bytes }

    /// Accepts arbitrary bytes. Anything but an intact block counts as damaged.
    public init(first: [UInt8], second: [UInt8]) {
        copies = [Copy(first), Copy(second)]
    }

    /// Returns both copies for a new host.
    public static func initial(committed: Slot) -> BootBlocks {
        var blocks = BootBlocks(first: [], second: [])
        blocks.apply(blocks.write(BootVariables(committed: committed)))
        blocks.apply(blocks.write(BootVariables(committed: committed)))
        return blocks
    }

    /// The newer of the intact copies; `nil` if there is none.
    public var current: BootVariables? { currentIndex.flatMap { copies[$0].variables } }

    /// Whether a copy is damaged or missing.
    public var isDamaged: Bool { copies.contains { $0.variables == nil } }

    /// Whether the older copy is unfit as a fallback: it is damaged, or differs from `current` in the committed slot or
    /// the failed slots. The boot loader writes to the current copy at every boot, so any power failure may destroy
    /// that copy.
    var needsRepair: Bool {
        guard let current, !isDamaged else { return true }
        return copies.compactMap(\.variables).contains { copy in
            copy.committed != current.committed || Slot.allCases.contains { copy[$0].isFailed != current[$0].isFailed }
        }
    }

    /// Returns the write that makes `variables` current. It overwrites the copy that is not current, so that the
    /// other one stays intact even if the write fails.
    public func write(_ variables: BootVariables) -> BootWrite {
        var next = variables
        next.sequence = (current?.sequence ?? 0) &+ 1
        return BootWrite(copy: currentIndex.map { 1 - $0 } ?? 0, bytes: next.encode(), variables: next)
    }

    /// Returns the write with which the boot loader records that it has used a try. The boot loader cannot increment
    /// `sequence`, so it overwrites the current copy. If power fails during the write, the other copy becomes current,
    /// which dates from an earlier boot or from before the trial.
    func writeInPlace(_ variables: BootVariables) -> BootWrite? {
        currentIndex.map { BootWrite(copy: $0, bytes: variables.encode(), variables: variables) }
    }

    /// Applies a write that succeeded.
    public mutating func apply(_ write: BootWrite) {
        copies[write.copy] = Copy(write.bytes)
    }

    /// Marks the target copy of a failed write as damaged, since it may contain anything.
    mutating func markDamaged(_ write: BootWrite) {
        copies[write.copy] = Copy([])
    }

    private var currentIndex: Int? {
        copies.indices.filter { copies[$0].variables != nil }
            .max { (copies[$0].variables?.sequence ?? 0) < (copies[$1].variables?.sequence ?? 0) }
    }
}

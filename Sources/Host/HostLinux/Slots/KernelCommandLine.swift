import CorbelAPI
import Effects

/// The command line that the boot loader passed to the kernel.
struct KernelCommandLine: Sendable, Hashable {
    static let slotParameter = "corbel.slot"

    /// The booted slot; `nil` for a value other than `A` or `B`. The last parameter wins, as for the kernel.
    let slot: Slot?

    init(_ line: String) {
        slot = line.split(whereSeparator: \.isWhitespace).last { $0.hasPrefix("\(Self.slotParameter)=") }
            .flatMap { Slot(rawValue: String($0.dropFirst(Self.slotParameter.count + 1))) }
    }
}

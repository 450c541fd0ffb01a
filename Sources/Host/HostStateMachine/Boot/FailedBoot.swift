/// How the last boot of a slot on trial ended, as far as the previous OS image can tell after the boot loader has
/// fallen back to it.
public enum FailedBoot: Sendable, Hashable {
    /// The boot has left no trace, so the system's first program never ran.
    case neverStarted
    /// The system started, and the machine restarted for an unknown reason.
    case restarted
    /// The hardware watchdog restarted the machine.
    case watchdog
    /// The system started, but its agent failed, hung or is missing.
    case withoutAgent

    /// The cause, phrased to end a sentence.
    var text: String {
        switch self {
        case .neverStarted: "the OS image did not boot: its kernel cannot be loaded, or stops before any program runs"
        case .restarted: "the host kept restarting, as it does after a kernel panic"
        case .watchdog: "the host hung, and the hardware watchdog restarted it"
        case .withoutAgent: "the OS image booted, but its agent did not run"
        }
    }
}

/// How much reason a host has to believe its clock.
///
/// In chrony's orphan mode, the server with the lowest address leads, even if it has just booted with a dead battery.
/// Each level therefore has its own stratum: a host follows more confident hosts, and ignores less confident ones.
public enum ClockConfidence: String, Sendable, Hashable {
    /// The clock has followed a good source, or no source has contradicted it in the first minutes after the boot.
    case established
    /// The host has just booted, and its clock shows a time that it can be.
    case plausible
    /// By its clock, the host has been off for most of a year or longer.
    case improbable
    /// The clock had gone backwards at a boot, and has continued from the last known time.
    case lost

    /// The stratum with which a host serves its own clock. A time server without a reference usually has 10, and is
    /// better than all of these.
    public var stratum: Int {
        switch self {
        case .established: 11
        case .plausible: 13
        case .improbable: 14
        case .lost: 15
        }
    }
}

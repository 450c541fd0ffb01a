/// A log that a host includes when a user requests its logs.
public enum LogSource: Sendable, Hashable {
    /// The journal of a systemd unit, up to `limit` bytes.
    case unit(String, limit: Int)
    /// The last lines of the files that match a shell pattern, up to `limit` bytes.
    case files(String, limit: Int)
}

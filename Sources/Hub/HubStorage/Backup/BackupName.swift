public import CorbelAPI

/// The names of rotated backups, such as `corbel-2026-03-01T01-00-00Z.tar.age`. They have no colons, because `rsync`
/// and `scp` would read the text before a colon as a host name.
public enum BackupName {
    static let prefix = "corbel-"
    private static let partialSuffix = "-partial" + BackupStorage.suffix

    /// - Parameters:
    ///   - history: The ID of the restore that the hub has come from. The original hub may back up in the same second.
    ///   - isPartial: Whether the backup lacks the registry, or has something that is damaged.
    public static func at(_ time: Timestamp, history: String? = nil, isPartial: Bool = false) -> String {
        prefix + time.rfc3339.replacing(":", with: "-") + mark(of: history)
            + (isPartial ? partialSuffix : BackupStorage.suffix)
    }

    /// Returns the name of a backup while it is written. Only one data directory uses it, and so replaces nothing but
    /// what its own last crash has left.
    ///
    /// - Parameter certificate: The digest of the directory's certificate. A restored hub has the original's.
    static func upload(certificate: String, history: String?) -> String {
        ".\(prefix)\(certificate.prefix(12))\(mark(of: history)).part"
    }

    private static func mark(of history: String?) -> String { history.map { "-\($0.prefix(8))" } ?? "" }

    /// Whether a rotated backup of that time would have the name.
    public static func matches(_ name: String, _ time: Timestamp, history: String?) -> Bool {
        name == at(time, history: history) || name == at(time, history: history, isPartial: true)
    }

    /// Returns the backups to remove, oldest first, so that `count` remain. The latest always remains, and so does the
    /// newest one that is not partial.
    ///
    /// - Parameter others: The hub's other backups, sorted by name.
    static func surplus(of others: [String], after latest: String, keeping count: Int) -> [String] {
        // Names after the latest date from before the clock was set back, so they are the oldest.
        let ordered = others.filter { $0 > latest } + others.filter { $0 < latest } + [latest]
        let lastGood = ordered.last { !$0.hasSuffix(partialSuffix) }
        return ordered.dropLast(max(count, 1)).filter { $0 != lastGood }
    }
}

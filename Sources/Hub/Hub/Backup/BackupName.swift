import CorbelAPI

/// The names of rotated backups, such as `corbel-2026-03-01T01-00-00Z.tar.age`. They have no colons, because `rsync`
/// and `scp` would read the text before a colon as a host name.
enum BackupName {
    static let prefix = "corbel-"
    private static let partialSuffix = "-partial" + BackupStorage.suffix

    /// - Parameter isPartial: Whether the backup lacks the registry, or has something that is damaged.
    static func at(_ time: Timestamp, isPartial: Bool = false) -> String {
        prefix + time.rfc3339.replacing(":", with: "-") + (isPartial ? partialSuffix : BackupStorage.suffix)
    }

    /// Whether a rotated backup of that time would have the name.
    static func matches(_ name: String, _ time: Timestamp) -> Bool {
        name == at(time) || name == at(time, isPartial: true)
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

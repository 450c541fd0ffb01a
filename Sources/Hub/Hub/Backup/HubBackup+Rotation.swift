public import CorbelAPI
import Effects

extension HubBackup {
    private static let prefix = "corbel-"

    /// Returns the name of a rotated backup, such as `corbel-2026-03-01T01-00-00Z`. It has no colons, because `rsync`
    /// and `scp` would read the text before a colon as a host name.
    public static func name(at time: Timestamp) -> String { prefix + time.rfc3339.replacing(":", with: "-") }

    /// Removes the oldest backups of a hub from a directory, so that `count` remain, including the latest.
    ///
    /// A backup is removed only if its name matches the time in its manifest, and its CA is that of `latest`.
    /// Incomplete and renamed backups are kept, and so are those of other hubs.
    ///
    /// - Parameters:
    ///   - latest: A backup in this directory that ``create(of:to:withRegistry:version:at:)`` has just created.
    ///   - count: At least 1.
    public func removeOldest(in directory: String, after latest: BackupManifest, keeping count: Int) async throws {
        precondition(count > 0, "the latest backup is always kept")
        let latestName = Self.name(at: latest.time)
        var others: [String] = []
        for entry in try await files.list(directory)
        where entry.kind == .directory && entry.name.hasPrefix(Self.prefix) && entry.name != latestName {
            let path = "\(directory)/\(entry.name)"
            do {
                let found = try await manifest(of: path)
                guard entry.name == Self.name(at: found.time), found.isOfSameHub(as: latest) else { continue }
                others.append(path)
            } catch {
                report("skipped \(path): \(error)")
            }
        }
        // Names sort by time. Names after `latestPath` date from before the clock was set back, so they are the oldest.
        let latestPath = "\(directory)/\(latestName)"
        let ordered = others.filter { $0 > latestPath } + others.filter { $0 < latestPath }
        for path in ordered.dropLast(count - 1) {
            try await removeBackup(path)
            report("removed \(path)")
        }
    }

    /// Removes the manifest last, so that the next rotation recognizes and completes an interrupted removal.
    private func removeBackup(_ path: String) async throws {
        for entry in try await files.list(path) where entry.name != BackupManifest.name {
            try await files.remove("\(path)/\(entry.name)")
        }
        try await files.remove(path)
    }
}

extension BackupManifest {
    fileprivate func isOfSameHub(as other: BackupManifest) -> Bool {
        let ca = files.first { $0.path == "pki/ca.pem" }
        return ca != nil && other.files.contains { $0 == ca }
    }
}

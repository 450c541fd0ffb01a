public import CorbelAPI
import Effects

extension HubBackup {
    private static let prefix = "corbel-"

    /// Returns the name of a backup in a directory of several, such as `corbel-2026-03-01T01-00-00Z`. It has no colons,
    /// because `rsync` and `scp` would take the text before one for the name of a machine.
    public static func name(at time: Timestamp) -> String { prefix + time.rfc3339.replacing(":", with: "-") }

    /// Removes the oldest backups of a hub from a directory, so that `count` remain, including the latest.
    ///
    /// Removes a directory only if its manifest has the time that it is named after, and the certificate authority of
    /// the latest backup. Incomplete and renamed backups stay, and so do those of other hubs.
    ///
    /// - Parameters:
    ///   - latest: A backup in this directory that ``make(of:to:withImages:version:at:)`` has just created.
    ///   - count: At least 1.
    public func removeOldest(in directory: String, after latest: BackupManifest, keeping count: Int) async throws {
        precondition(count > 0, "the latest backup always stays")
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
                report("\(path) stays: \(error)")
            }
        }
        // The names are in the order of time. Later ones than the latest are from before the clock was set back.
        let latestPath = "\(directory)/\(latestName)"
        let ordered = others.filter { $0 > latestPath } + others.filter { $0 < latestPath }
        for path in ordered.dropLast(count - 1) {
            try await removeBackup(path)
            report("removed \(path)")
        }
    }

    /// Removes the manifest last: without it, nobody would complete a removal that was interrupted.
    private func removeBackup(_ path: String) async throws {
        for entry in try await files.list(path) where entry.name != BackupManifest.name {
            try await files.remove("\(path)/\(entry.name)")
        }
        try await files.remove(path)
    }
}

extension BackupManifest {
    fileprivate func isOfSameHub(as other: BackupManifest) -> Bool {
        let authority = files.first { $0.path == "pki/ca.pem" }
        return authority != nil && other.files.contains { $0 == authority }
    }
}

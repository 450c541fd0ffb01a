public import CorbelAPI

/// The scripts that run restic for one claim, and what they print (docs/decisions/volume-backups.md).
///
/// A copy has the tag `pending` until the site has seen that its volume stayed mounted. Only then is it a backup.
public struct Restic: Sendable {
    /// Where the script finds the volume: a directory, or a block device.
    static let volumePath = "/data/volume"
    /// The exit status of restic for a repository that does not exist.
    private static let noRepository = 10

    /// The claim as `NAMESPACE/NAME`, quoted for the shell. restic knows it as the host of its snapshots.
    private let claim: String
    private let options: String

    /// - Parameter rateKbps: The bandwidth in each direction; `nil` for no limit.
    public init(claim: String, rateKbps: Int?) {
        self.claim = "'" + claim.filter { $0 != "'" } + "'"
        let limit = rateKbps.map { max($0 * 1000 / 8 / 1024, 1) }
        options =
            "-o s3.bucket-lookup=path --retry-lock 1m"
            + (limit.map { " --limit-upload \($0) --limit-download \($0)" } ?? "")
    }

    /// Returns the repository of a cluster. No project has a dot in its name, so no snapshot of etcd is below it.
    public static func repository(of cluster: ObjectKey, in bucket: SnapshotBucket) -> String {
        let base = bucket.url.hasSuffix("/") ? String(bucket.url.dropLast()) : bucket.url
        return "s3:\(base)/volumes.restic/\(cluster.namespace)/\(cluster.name)"
    }

    /// Copies the volume, and prints what ``copyID(in:)`` reads.
    public func copy(isBlock: Bool) -> String {
        let source = isBlock ? "--stdin-filename volume --stdin-from-command -- cat volume" : "volume"
        return script([
            "restic cat config --no-lock > /dev/null || { [ $? = \(Self.noRepository) ] && restic init; }",
            "restic unlock",
            "restic backup --json --host \(claim) --tag pending \(source)",
        ])
    }

    /// Makes a backup of a copy, and prints what ``points(in:)`` reads.
    ///
    /// - Parameter uid: The UID of the claim.
    public func commit(_ id: String, as consistency: VolumeBackup.Consistency, uid: String) -> String {
        script(["restic tag --quiet --set complete,claim=\(uid),consistency=\(consistency.rawValue) \(id)", listing])
    }

    /// Removes unfinished copies and old backups, and prints what ``points(in:)`` reads.
    ///
    /// - Parameter uid: The UID of the claim. The backups of an empty claim must not displace those of a former claim
    ///   with its name.
    public func expire(uid: String, keep: Int) -> String {
        script([
            "restic forget --quiet --host \(claim) --tag pending --unsafe-allow-remove-all",
            // First, so that nothing expires while the bucket's data cannot be removed.
            "restic prune --quiet --max-unused 25%",
            "restic forget --quiet --host \(claim) --tag claim=\(uid) --keep-last \(keep)",
            listing,
        ])
    }

    /// Prints what ``points(in:)`` reads.
    public var list: String { script(["\(listing) || { [ $? = \(Self.noRepository) ] && echo '[]'; }"]) }

    /// Makes the volume equal to a backup. Only what differs is downloaded.
    public func restore(_ id: String, isBlock: Bool) -> String {
        // restic does not wait for the disk.
        guard !isBlock else { return script(["restic dump --no-lock \(id) /volume > volume", "sync volume"]) }
        return script([
            // restic 0.18 replaces a changed file that has hard links, but then writes only the parts that differed.
            "find volume -xdev -type f -links +1 -exec rm {} +",
            "restic restore --json --no-lock \(id) --target . --delete --sparse --verify "
                + "--exclude-xattr security.selinux",
            "sync -f volume",
        ])
    }

    /// A pod's log is read up to 64 KiB.
    private var listing: String { "restic snapshots --json --no-lock --host \(claim) --tag complete --latest 50" }

    private func script(_ commands: [String]) -> String {
        (["restic() { command restic \(options) \"$@\"; }"] + commands).joined(separator: "\n")
    }

    // MARK: Output

    /// Returns the ID of the snapshot that a copy has made.
    public static func copyID(in log: String) -> String? {
        documents(in: log).compactMap { $0["snapshot_id"]?.stringValue }.last { $0.allSatisfy(\.isHexDigit) }
    }

    /// Returns the backups of a claim, the newest first; `nil` if the log has no list.
    public static func points(in log: String) -> [VolumeBackup.Point]? {
        guard let snapshots = documents(in: log).compactMap(\.arrayValue).last else { return nil }
        let points = snapshots.compactMap { snapshot -> VolumeBackup.Point? in
            guard let id = snapshot["short_id"]?.stringValue, id.allSatisfy(\.isHexDigit) else { return nil }
            let tags = snapshot["tags"]?.stringList ?? []
            var point = VolumeBackup.Point()
            point.id = id
            point.claimUID = tags.first { $0.hasPrefix("claim=") }.map { String($0.trimmingPrefix("claim=")) } ?? ""
            point.time = snapshot["time"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
            point.bytes = snapshot["summary", "total_bytes_processed"]?.intValue ?? 0
            point.consistency =
                VolumeBackup.Consistency.allCases.first { tags.contains("consistency=\($0.rawValue)") } ?? .inconsistent
            return point
        }
        // restic lists the oldest first, which decides between those of one second.
        return points.reversed().sorted { $0.time?.microseconds ?? 0 > $1.time?.microseconds ?? 0 }
    }

    /// Returns how much of a copy or a restore is done, from 0 to 100; `nil` if the log does not say.
    public static func percent(in log: String) -> Int? {
        guard let status = documents(in: log).last(where: { $0["message_type"] == "status" }),
            let total = status["total_bytes"]?.intValue, total > 0
        else { return nil }
        let done = ["bytes_done", "bytes_restored", "bytes_skipped"].compactMap { status[$0]?.intValue }
        return Int(min(max(done.map(Double.init).reduce(0, +) / Double(total), 0), 1) * 100)
    }

    /// Returns why a script has failed: restic's first error about a file, or else its last words.
    public static func failure(in log: String) -> String {
        let lines = log.split(whereSeparator: \.isNewline).map(String.init)
        if let first = documents(in: log).first(where: { $0["message_type"] == "error" }) {
            return "\(first["item"]?.stringValue ?? ""): \(first["error", "message"]?.stringValue ?? "")"
        }
        let messages = lines.compactMap { line -> String? in
            guard line.hasPrefix("{") else { return line }
            return (try? JSONValue(parsing: line))?["message"]?.stringValue
        }
        let cause = messages.last { $0.hasPrefix("Fatal: ") } ?? messages.last ?? "restic has printed nothing"
        return cause.trimmingPrefix("Fatal: ").split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }

    private static func documents(in log: String) -> [JSONValue] {
        log.split(whereSeparator: \.isNewline).compactMap { try? JSONValue(parsing: String($0)) }
    }
}

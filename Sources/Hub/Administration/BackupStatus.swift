public import CorbelAPI

/// The backups that a hub knows of.
public struct BackupStatus: NestedObject {
    public final class Fields: Sendable {
        public let lastBackupTime = Field<Timestamp?>(
            "lastBackupTime", "When the last backup succeeded, whoever made it.")
        public let destination = Field<String>("destination", "The bucket or the directory of the backups.")
        public let policy = Field<HubBackupPolicy>("policy", "The schedule and the bucket, without its credentials.")
        public let recoveryKeyID = Field<String>("recoveryKeyID", "The ID of the key that opens the backups.")
        public let isRecoveryKeySaved = Field<Bool>("recoveryKeySaved", "Whether anybody has downloaded that key.")
        public let problem = Field<String?>("problem", "Why the hub cannot list or create backups, and what to do.")
        public let backups = Field<[BackupSummary]>("backups", "The newest backups there, newest first.")
        public let job = Field<BackupJob?>("job", "The running job, or else the last one since the hub started.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The age from which a backup has been missed twice. Without a schedule, a nightly one is expected.
    public var overdueAge: Duration { (self.policy.interval ?? .seconds(86_400)) * 2 }

    /// Returns why the backups cannot be relied on; `nil` if they can.
    public func warning(at now: Timestamp) -> String? {
        if let job = self.job, job.failure != nil || job.warning != nil { return job.summary }
        // A hub without a destination may be backed up by a timer.
        if let problem = self.problem, !self.destination.isEmpty { return problem }
        guard let time = self.lastBackupTime else { return "the hub has no backup" }
        if now - time > overdueAge { return "a backup is overdue: the last one is from \(time.rfc3339)" }
        return self.isRecoveryKeySaved ? nil : "nobody has saved the key with `corbel hub recovery-key`"
    }
}

/// A complete backup.
public struct BackupSummary: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The name of its file.")
        public let time = Field<Timestamp?>("time", "When it was made.")
        public let version = Field<String>("version", "The version of Corbel that made it.")
        public let objects = Field<Int>("objects", "The number of objects in its store.")
        public let isDamaged = Field<Bool>("damaged", "Whether it has failed its last verification.")
        public let size = Field<Int64>("size", "Its size in bytes.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// The creation or the verification of a backup.
public struct BackupJob: NestedObject {
    public final class Fields: Sendable {
        public let backup = Field<String>("backup", "The name of the backup.")
        public let isVerification = Field<Bool>("isVerification", "Whether an existing backup is verified.")
        public let startTime = Field<Timestamp?>("startTime", "When the job started.")
        public let endTime = Field<Timestamp?>("endTime", "When the job ended.")
        public let progress = Field<String>("progress", "The current step.")
        public let warning = Field<String?>("warning", "What was already damaged at the hub.")
        public let failure = Field<String?>("failure", "Why the job failed.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public var isRunning: Bool { self.endTime == nil }

    /// What the job is doing, or how it ended.
    public var summary: String {
        let activity = "\(self.isVerification ? "verifying" : "creating") \(self.backup)"
        if let failure = self.failure { return "\(activity) failed: \(failure)" }
        if isRunning { return self.progress.isEmpty ? activity : "\(activity): \(self.progress)" }
        let result = self.isVerification ? "can be restored" : "was created and verified"
        return "\(self.backup) \(result)" + (self.warning.map { ", but \($0)" } ?? "")
    }
}

/// When a cluster's etcd and its volumes are saved, and where the copies go: `EdgeCluster.spec.backup`.
public struct BackupPolicy: NestedObject {
    public final class Fields: Sendable {
        public let intervalMinutes = Field<Int>(
            "intervalMinutes", "The time between scheduled snapshots: a day if unset. 0 turns the schedule off.",
            ifAbsent: 1440, .range(0...44_640))
        public let keep = Field<Int>(
            "keep", "How many scheduled snapshots are kept: 7 if unset.", ifAbsent: 7, .range(1...50))
        public let drillIntervalMinutes = Field<Int>(
            "drillIntervalMinutes",
            "The time between restores of the newest snapshot into a scratch etcd: a week if unset. 0 turns them off.",
            ifAbsent: 10_080, .range(0...527_040))
        public let recipient = Field<String?>(
            "recipient",
            "The public key from `age-keygen` to which snapshots are encrypted. If unset, the hub creates a key pair, "
                + "and can read the snapshots.", .ageRecipient)
        public let bucket = Field<SnapshotBucket?>(
            "s3", "The bucket to which hosts copy the snapshots. If unset, they go to the hub's registry.")
        public let volumes = Field<VolumeBackupPolicy?>(
            "volumes", "Copies the data of PersistentVolumeClaims to the bucket too. `{}` has the defaults.",
            .needs(.volumeBackups))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The time between scheduled snapshots; `nil` if there are none.
    public var interval: Duration? { self.intervalMinutes > 0 ? .seconds(60 * self.intervalMinutes) : nil }

    /// The time between restore drills; `nil` if there are none.
    public var drillInterval: Duration? {
        self.drillIntervalMinutes > 0 ? .seconds(60 * self.drillIntervalMinutes) : nil
    }
}

/// Which volumes are copied to the cluster's bucket, and when: `EdgeCluster.spec.backup.volumes`.
public struct VolumeBackupPolicy: NestedObject {
    public final class Fields: Sendable {
        public let intervalMinutes = Field<Int>(
            "intervalMinutes", "The time between the backups of a volume: a day if unset. 0 turns the schedule off.",
            ifAbsent: 1440, .range(0...44_640))
        public let keep = Field<Int>(
            "keep", "How many backups of each volume are kept: 7 if unset.", ifAbsent: 7, .range(1...50))
        public let selector = Field<String>(
            "selector", "A label selector for the claims, as for `kubectl get -l`. If unset, all bound claims.",
            .length(0...1024), .omitEmpty)
        public let rate = Field<Int?>(
            "rateKbps", "The bandwidth for backups and restores, in kbit/s. If unset, `spec.downloadRateKbps`.",
            .range(100...100_000_000))
        public let usesSnapshots = Field<Bool>(
            "useSnapshots",
            "Whether to copy from a CSI snapshot if the driver has a VolumeSnapshotClass: yes if unset.",
            ifAbsent: true)
        public let quiesceSeconds = Field<Int>(
            "quiesceSeconds", "The longest time between an application's two hooks: 60 if unset.", ifAbsent: 60,
            .range(10...3600))
        public let image = Field<String>(
            "image", "A container image with `sh` and restic 0.18 or later. If unset, restic's own.",
            ifAbsent: "docker.io/restic/restic:0.18.1", .length(1...512))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The time between scheduled backups; `nil` if there are none.
    public var interval: Duration? { self.intervalMinutes > 0 ? .seconds(60 * self.intervalMinutes) : nil }

    /// The entry of the Secret ``ObjectName/volumeKey(_:)`` that has the password of restic's repository.
    public static let passwordEntry = "password"
}

/// A directory for snapshots in S3-compatible storage.
public struct SnapshotBucket: NestedObject {
    public final class Fields: Sendable {
        public let url = Field<String>(
            "url", "The bucket, as `https://HOST[:PORT]/BUCKET[/PREFIX]`.", .required, .url, .length(1...512))
        public let credentialsFrom = Field<SecretName?>(
            "credentialsFrom",
            "A Secret with `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY`, and optionally `AWS_REGION` and a CA bundle "
                + "`ca.crt`. Control-plane hosts receive it.", .required)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// What the hub asks of a site's snapshots: `EdgeCluster.status.snapshots`.
public struct SnapshotRequests: NestedObject {
    public final class Fields: Sendable {
        public let recipient = Field<String?>("recipient", "The public key of the hub's key pair for this cluster.")
        public let origin = Field<String?>(
            "origin",
            "What another hub needs to resolve the cluster's profiles to the same revision, encrypted like a snapshot, "
                + "in base64. Hosts add it to each archive.", .length(0...65_536))
        public let originRecipient = Field<String?>(
            "originRecipient", "The public key to which `origin` is encrypted.", .length(0...128))
        public let requested = Field<[String]>(
            "requested", "The EtcdSnapshots that were created at the hub, and are not taken yet.", .omitEmpty)
        public let deleted = Field<[String]>(
            "deleted", "The EtcdSnapshots that were deleted at the hub, and that the site may still have.", .omitEmpty)
        public let isFull = Field<Bool>(
            "full", "Whether the hub has as many snapshots of the cluster as it accepts.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// The entries of the Secret ``ObjectName/snapshotKey(_:)``, as text.
public enum SnapshotKeyEntry {
    /// The private key, `AGE-SECRET-KEY-1…`.
    public static let identity = "identity"
    /// The public key, `age1…`.
    public static let recipient = "recipient"
}

extension EdgeCluster {
    /// The backup policy that is in effect. `backup` may be waiting for its update.
    public var currentBackup: BackupPolicy { self.currentSettings?.backup ?? self.backup }

    /// The public key to which new snapshots are encrypted; `nil` until the hub has created one.
    public var snapshotRecipient: String? { currentBackup.recipient ?? self.snapshotRequests.recipient }
}

extension FieldOption {
    static let ageRecipient = pattern("^age1[02-9ac-hj-np-z]{58}$", "a public key of age, which starts with age1")
}

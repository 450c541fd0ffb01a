import CorbelAPI
import HTML
import WebUI

/// Edits `spec.backup` of a cluster.
enum BackupPolicyForm {
    static func page(_ context: PageContext) async throws -> any Page {
        let (form, cluster) = (context.form, try await context.read(EdgeCluster.self))
        let back = ConsolePath.cluster(cluster, page: "backups")
        return BasicPage("Backup policy", section: .fleet, breadcrumbs: [PageLink(to: cluster)]) {
            form.render(submit: "Save", cancel: back, editing: cluster) {
                schedule(of: cluster.backup, form)
                storage(of: cluster.backup, form)
                volumes(of: cluster.backup, form)
            }
        }
    }

    private static func schedule(of policy: BackupPolicy, _ form: FormState) -> HTML {
        HTML.card("Schedule") {
            form.text(
                "interval", "Minutes between snapshots", value: "\(policy.intervalMinutes)",
                hint: "0 turns the schedule off.", path: "spec.backup.intervalMinutes")
            form.text("keep", "Scheduled snapshots to keep", value: "\(policy.keep)", path: "spec.backup.keep")
            form.text(
                "drill", "Minutes between restore drills", value: "\(policy.drillIntervalMinutes)",
                hint: "0 turns the drills off.", path: "spec.backup.drillIntervalMinutes")
        }
    }

    private static func storage(of policy: BackupPolicy, _ form: FormState) -> HTML {
        HTML.card("Storage", subtitle: "Changes apply to new snapshots.") {
            form.text(
                "recipient", "Public key", value: policy.recipient ?? "",
                hint: "From `age-keygen`. Without it, the hub has the private key.", path: "spec.backup.recipient")
            form.text(
                "bucket", "S3 bucket", value: policy.bucket?.url ?? "", hint: "Without it, snapshots go to the hub.",
                placeholder: "https://s3.example.com/bucket/prefix", path: "spec.backup.s3.url")
            form.text(
                "secret", "Secret of the bucket", value: policy.bucket?.credentialsFrom?.name ?? "",
                hint: "With `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`.", path: "spec.backup.s3.credentialsFrom")
        }
    }

    private static func volumes(of policy: BackupPolicy, _ form: FormState) -> HTML {
        let (volumes, path) = (policy.volumes ?? VolumeBackupPolicy(), "spec.backup.volumes")
        return HTML.card("Volumes") {
            form.checkbox("volumes", "Copy the data of volumes to the bucket", isOn: policy.volumes != nil, path: path)
            form.text(
                "volumeInterval", "Minutes between backups", value: "\(volumes.intervalMinutes)",
                hint: "0 turns the schedule off.", path: "\(path).intervalMinutes")
            form.text("volumeKeep", "Backups to keep of each volume", value: "\(volumes.keep)", path: "\(path).keep")
            form.text(
                "selector", "Label selector", value: volumes.selector, hint: "Without it, all claims are backed up.",
                placeholder: "backup!=false", path: "\(path).selector")
            form.text(
                "rate", "Bandwidth in kbit/s", value: volumes.rate.map { "\($0)" } ?? "",
                hint: "Without it, the cluster's download rate applies.", path: "\(path).rateKbps")
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let (form, cluster) = (context.form, try await context.read(EdgeCluster.self))
        var policy = BackupPolicy()
        if let minutes = try form.integer("interval") { policy.intervalMinutes = minutes }
        if let count = try form.integer("keep") { policy.keep = count }
        if let minutes = try form.integer("drill") { policy.drillIntervalMinutes = minutes }
        if !form["recipient"].isEmpty { policy.recipient = form["recipient"] }
        if !form["bucket"].isEmpty || !form["secret"].isEmpty {
            let (url, secret) = (try form.required("bucket"), try form.required("secret"))
            policy.bucket = SnapshotBucket {
                $0.url = url
                $0.credentialsFrom = SecretName { $0.name = secret }
            }
        }
        if form.isChecked("volumes") {
            var volumes = cluster.backup.volumes ?? VolumeBackupPolicy()
            if let minutes = try form.integer("volumeInterval") { volumes.intervalMinutes = minutes }
            if let count = try form.integer("volumeKeep") { volumes.keep = count }
            volumes.selector = form["selector"]
            volumes.rate = try form.integer("rate")
            policy.volumes = volumes
        }
        let write = try form.edit(cluster) { $0.backup = policy }
        let back = ConsolePath.cluster(cluster, page: "backups")
        return Submission(
            [write],
            then: .redirect(back, notice: "The backup policy is saved. It applies once you approve its update."))
    }
}

import APIMachinery
import APIServer
import CorbelAPI
import OCI
import PKI
import Storage

/// Rejects the errors in `spec.backup` that its schema cannot express.
struct BackupPolicyAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        let policy = EdgeCluster(request.object).backup
        var problems: [FieldError] = []
        if let recipient = policy.recipient, AgeRecipient(recipient) == nil {
            let detail = "has a wrong checksum: copy the public key that `age-keygen -y` prints"
            problems.append(.invalid("spec.backup.recipient", .string(recipient), detail))
        }
        if let url = policy.bucket?.url, S3Location(url) == nil {
            problems.append(.invalid("spec.backup.s3.url", .string(url), "must be https://HOST[:PORT]/BUCKET[/PREFIX]"))
        }
        if let volumes = policy.volumes { problems += Self.problems(of: volumes, hasBucket: policy.bucket != nil) }
        guard problems.isEmpty else { throw request.invalid(problems) }
        return request.object
    }

    private static func problems(of volumes: VolumeBackupPolicy, hasBucket: Bool) -> [FieldError] {
        var problems: [FieldError] = []
        if !hasBucket { problems.append(.forbidden("spec.backup.volumes", "needs a bucket in spec.backup.s3")) }
        if (try? LabelSelector(parsing: volumes.selector)) == nil {
            let detail = "must be a label selector, such as `backup!=false`"
            problems.append(.invalid("spec.backup.volumes.selector", .string(volumes.selector), detail))
        }
        if ImageReference(volumes.image) == nil {
            let detail = "must be the name of a container image"
            problems.append(.invalid("spec.backup.volumes.image", .string(volumes.image), detail))
        }
        return problems
    }
}

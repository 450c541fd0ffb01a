import APIServer
import CorbelAPI
import PKI
import Registry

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
        guard problems.isEmpty else { throw request.invalid(problems) }
        return request.object
    }
}

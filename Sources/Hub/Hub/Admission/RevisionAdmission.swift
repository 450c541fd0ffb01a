import APIServer
import CorbelAPI
import PKI
import Revisions

/// Signs a revision whenever it is written, and makes its spec immutable.
struct RevisionAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterRevision.groupKind]
    let signer: Signer
    /// The keys that a rotation has replaced. A site may return a revision from before it to a restored hub.
    var formerKeys: [SignatureVerifier] = []

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        var revision = ClusterRevision(request.object)
        if let old = request.old {
            guard revision.spec == old.spec else {
                throw request.invalid([.forbidden("spec", "a revision is immutable; create a new one")])
            }
        } else {
            try check(revision)
            revision.signature = Base64.encode(try signer.sign(revision.signedBytes))
        }
        revision.objectSignature = Base64.encode(try signer.sign(revision.signedBytes(as: revision.key)))
        return Unstructured(revision)
    }

    /// Checks the digest of a new revision, and its signature if it has one.
    private func check(_ revision: ClusterRevision) throws {
        guard revision.hasValidDigest else {
            throw StatusError.invalid(
                revision.groupKind, revision.name,
                [.invalid("spec.digest", .string(revision.digest), "must be the digest of the revision's content")])
        }
        // A new revision is already signed only if a site is returning it to a restored hub.
        guard let signature = revision.signature else { return }
        let keys = [try signer.verifier] + formerKeys
        guard keys.contains(where: { $0.isValid(Base64.decode(signature) ?? [], for: revision.signedBytes) }) else {
            throw StatusError.invalid(
                revision.groupKind, revision.name,
                [.invalid("spec.signature", .string(signature), "must be the signature of this hub, or be omitted")])
        }
    }
}

import APICore
public import OCI

/// A signature, an attestation or an SBOM of an image: a manifest in the image's repository that is found by the
/// image's digest.
public struct Attachment: Sendable {
    /// The most attachments that one image may have.
    static let limit = 256

    public let root: ImageManifest
    /// Its tag by cosign's convention; `nil` for a referrer, which names the image as its subject.
    public let tag: String?
}

extension ContentSource {
    /// Returns the attachments of an image's manifests, and their own, such as the signature of an SBOM.
    ///
    /// - Throws: `requestEntityTooLarge` if there are more than 256.
    public func attachments(of manifests: [Digest], in repository: Repository) async throws -> [Attachment] {
        var (found, pending, seen): ([Attachment], _, _) = ([], manifests[...], Set(manifests))
        while let subject = pending.popFirst() {
            for reference in try await possibleAttachments(of: subject, in: repository) {
                guard let root = try await manifest(reference, in: repository) else { continue }
                guard found.count < Attachment.limit else { throw Self.tooManyAttachments(in: repository) }
                found.append(Attachment(root: root, tag: reference == .digest(root.digest) ? nil : "\(reference)"))
                if seen.insert(root.digest).inserted { pending.append(root.digest) }
            }
        }
        return found
    }

    private func possibleAttachments(of subject: Digest, in repository: Repository) async throws -> [ManifestReference]
    {
        let tag = { (kind: AttachmentTag.Kind) in ManifestReference.tag(AttachmentTag(kind, of: subject).description) }
        var referrers = try await referrers(of: subject, in: repository)
        if referrers.isEmpty { referrers = try await manifest(tag(.referrers), in: repository)?.manifests ?? [] }
        guard referrers.count <= Attachment.limit else { throw Self.tooManyAttachments(in: repository) }
        let digests = Set(referrers.map(\.digest)).sorted()
        return [tag(.signature), tag(.attestation), tag(.sbom)] + digests.map(ManifestReference.digest)
    }

    private static func tooManyAttachments(in repository: Repository) -> StatusError {
        StatusError(
            .requestEntityTooLarge,
            "an image of \(repository) has more than \(Attachment.limit) signatures and other attachments: push it to "
                + "the hub from an OCI layout with only those that you need")
    }
}

/// A tag that attaches a manifest to an image in the same repository, such as `sha256-DIGEST.sig`.
public struct AttachmentTag: Sendable, Hashable, LosslessStringConvertible {
    /// What the tag names, by its suffix. All but ``referrers`` are cosign's.
    public enum Kind: String, Sendable, CaseIterable {
        case signature = ".sig"
        case attestation = ".att"
        case sbom = ".sbom"
        /// An index that stands in for the referrers API (OCI distribution specification, "Referrers Tag Schema").
        case referrers = ""
    }

    public let kind: Kind
    /// The digest of the image's manifest.
    public let subject: Digest

    public init(_ kind: Kind, of subject: Digest) {
        self.kind = kind
        self.subject = subject
    }

    /// Returns `nil` for any other tag.
    public init?(_ tag: String) {
        let name = tag.prefix { $0 != "." }
        guard name.hasPrefix("sha256-"), let subject = Digest(String(name.replacing("-", with: ":"))),
            let kind = Kind(rawValue: String(tag.dropFirst(name.count)))
        else { return nil }
        self.init(kind, of: subject)
    }

    public var description: String { "sha256-\(subject.hexadecimal)\(kind.rawValue)" }
}

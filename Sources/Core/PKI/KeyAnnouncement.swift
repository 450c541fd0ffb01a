public import APICore
import Digests

/// A hub's statement of which CAs its hosts have to trust, and of the key that signs its revisions from then on.
///
/// The key that has signed revisions until then signs it. So a host can verify it without TLS, and a host that was
/// offline for several rotations follows them one after the other. See `docs/decisions/rotation.md`.
public struct KeyAnnouncement: Sendable, Hashable {
    /// `{"cas", "retired", "revisionKey", "signature"}`.
    public private(set) var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// - Parameter retired: The CAs that hosts must no longer trust.
    public init(cas: [PEM], retired: [PEM], revisionKey: SignatureVerifier, signedBy signer: Signer) throws(StatusError)
    {
        json = [
            "cas": JSONValue(cas.map(\.text)), "retired": JSONValue(retired.map(\.text)),
            "revisionKey": .string(try revisionKey.pem.text),
        ]
        json["signature"] = .string(Base64.encode(try signer.sign(signedBytes)))
    }

    /// The first line keeps the signature from being valid for anything else.
    private var signedBytes: [UInt8] {
        var content = json
        content["signature"] = nil
        return Array("corbel.dev key announcement v1\n".utf8) + content.encoded
    }

    /// Returns what identifies a list of announcements; `nil` for an empty one.
    public static func digest(of announcements: [KeyAnnouncement]) -> String? {
        announcements.isEmpty ? nil : SHA256Digest.hexadecimal(of: JSONValue.array(announcements.map(\.json)).encoded)
    }

    /// The key that signs revisions from this announcement on.
    public var revisionKey: SignatureVerifier? {
        try? SignatureVerifier(pem: PEM(text: json["revisionKey"]?.stringValue ?? ""))
    }

    /// Returns what a host trusts after the announcements, oldest first. It skips those that its key has not signed,
    /// and keeps the CAs that they do not mention, such as that of a custom certificate.
    public static func following(
        _ announcements: [KeyAnnouncement], caBundle: PEM, revisionKey: SignatureVerifier
    ) -> (caBundle: PEM, revisionKey: SignatureVerifier) {
        var (cas, key) = (caBundle.blocks, revisionKey)
        func compact(_ pem: PEM) -> String { pem.text.filter { !$0.isWhitespace } }
        for announcement in announcements {
            let json = announcement.json
            let signature = Base64.decode(json["signature"]?.stringValue ?? "") ?? []
            guard key.isValid(signature, for: announcement.signedBytes),
                let next = announcement.revisionKey
            else { continue }
            let retired = (json["retired"]?.stringList ?? []).map { compact(PEM(text: $0)) }
            let known = cas.map(compact)
            cas += (json["cas"]?.stringList ?? []).map { PEM(text: $0) }.filter { !known.contains(compact($0)) }
            cas.removeAll { retired.contains(compact($0)) }
            key = next
        }
        return (cas == caBundle.blocks ? caBundle : PEM(text: cas.map(\.text).joined()), key)
    }
}

public import APICore
import X509

/// A hub's statement of the time, which a host can verify whatever its own clock shows.
///
/// As in Roughtime, the signatures cover a nonce that the host has just chosen, so a recorded statement is useless.
/// They are made by keys that the host trusts directly. The key of a server certificate would not do: without a clock,
/// a host cannot tell that the certificate has expired. See `docs/decisions/time.md`.
public enum SignedTime {
    /// The number of hexadecimal digits of a nonce.
    public static let nonceLength = 64

    /// Returns `{"time", "caSignature", "revisionKeySignature"}`. Throws `badRequest` for a malformed nonce.
    public static func statement(
        of time: Timestamp, nonce: String, ca: CertificateAuthority, revisionSigner: Signer
    ) throws(StatusError) -> JSONValue {
        guard nonce.utf8.count == nonceLength, nonce.allSatisfy({ "0123456789abcdef".contains($0) }) else {
            throw StatusError(.badRequest, "nonce: must be \(nonceLength) hexadecimal digits in lower case")
        }
        let bytes = signedBytes(time, nonce)
        let signature = try StatusError.mapping("cannot sign the time", to: .internalError) {
            try ca.key.sign(bytes: bytes, signatureAlgorithm: .ecdsaWithSHA256).rawRepresentation
        }
        return [
            "time": .string(time.rfc3339Micro), "caSignature": .string(Base64.encode(signature)),
            "revisionKeySignature": .string(Base64.encode(try revisionSigner.sign(bytes))),
        ]
    }

    /// Returns the time in a statement; `nil` unless one of the keys has signed it together with this nonce.
    ///
    /// - Parameters:
    ///   - cas: The trusted CAs. A CA vouches only for a time at which it is valid.
    ///   - revisionKey: Serves a registered host that trusts the CA of a custom certificate instead of the hub's own.
    public static func time(
        in statement: JSONValue, nonce: String, cas: [CertificateInfo], revisionKey: SignatureVerifier?
    ) -> Timestamp? {
        guard let time = Timestamp(rfc3339: statement["time"]?.stringValue ?? "") else { return nil }
        func signature(_ field: String) -> [UInt8] { Base64.decode(statement[field]?.stringValue ?? "") ?? [] }
        let (bytes, caSignature) = (signedBytes(time, nonce), signature("caSignature"))
        let signer = cas.first {
            $0.certificate.publicKey.isValidSignature(caSignature, for: bytes, signatureAlgorithm: .ecdsaWithSHA256)
        }
        if let signer { return signer.isCA && signer.validity.contains(time) ? time : nil }
        return revisionKey?.isValid(signature("revisionKeySignature"), for: bytes) == true ? time : nil
    }

    /// The first line keeps the signatures from being valid for a certificate or a revision.
    private static func signedBytes(_ time: Timestamp, _ nonce: String) -> [UInt8] {
        Array("corbel.dev signed time v1\n\(nonce)\n\(time.rfc3339Micro)\n".utf8)
    }
}

public import APICore
import SwiftASN1
import X509

/// A request for a certificate (PKCS #10, RFC 2986): a public key, and the proof that the requester has its private
/// half. It does not prove who the requester is.
public struct SigningRequest: Sendable {
    public static let maximumBytes = 16 * 1024

    /// The request as it was read, and nothing else. This is the text to pass on to others.
    public let pem: PEM
    /// The subject that the requester claims. It has not been verified.
    public let claimedSubject: CertificateSubject
    public let keyType: KeyType
    /// The SHA-256 of the public key (its SubjectPublicKeyInfo) in hexadecimal, to which a manual approval applies.
    public let publicKeyDigest: String
    let publicKey: Certificate.PublicKey

    /// Reads a request from outside.
    ///
    /// Throws `badRequest` if the text is too long, is not a request or contains anything else, if the key is of a
    /// kind that ``KeyType`` does not allow, or if the signature was not made with the key in the request.
    public init(pem: PEM) throws(StatusError) {
        guard pem.text.utf8.count <= Self.maximumBytes else {
            let limit = "at most \(Self.maximumBytes) are allowed"
            throw StatusError(.badRequest, "the signing request has \(pem.text.utf8.count) bytes, \(limit)")
        }
        let (request, document) = try pem.parse("the signing request") {
            (try X509.CertificateSigningRequest(pemDocument: $0), $0)
        }
        // Programs search for the markers in different ways. If the text had room for two requests, whoever approves
        // or signs one might read a different one than this code does.
        guard pem.holdsOnly(document) else {
            throw StatusError(
                .badRequest, "the text must contain only the signing request, with its markers on lines of their own")
        }
        keyType = try KeyType(of: request.publicKey, in: "the key of the signing request")
        guard request.publicKey.isValidSignature(request.signature, for: request) else {
            throw StatusError(.badRequest, "the signing request is not signed with the key that it contains")
        }
        self.pem = try PEM("the signing request", document)
        claimedSubject = CertificateSubject(request.subject)
        publicKeyDigest = try request.publicKey.digest()
        publicKey = request.publicKey
    }

    /// Creates a request for a key of this process.
    public init(_ subject: CertificateSubject, key: PrivateKey) throws(StatusError) {
        let request = try StatusError.mapping("cannot create the signing request", to: .internalError) {
            try X509.CertificateSigningRequest(
                version: .v1, subject: subject.distinguishedName, privateKey: key.key,
                attributes: X509.CertificateSigningRequest.Attributes())
        }
        try self.init(pem: PEM("the signing request", try request.serializeAsPEM()))
    }
}

public import APICore
import Crypto
import CryptoExtras
public import Effects
import SwiftASN1
import X509

extension CertificateAuthority {
    /// Creates the CA that replaces this one. It has another key of the same type, and the same lifetime.
    ///
    /// - Parameter commonName: Has to differ from this CA's, because some clients find an issuer only by its name.
    public func successor(
        commonName: String, now: Timestamp, random: some RandomSource
    ) throws(StatusError) -> CertificateAuthority {
        try Self.selfSigned(
            commonName: commonName, key: try PrivateKey(pem: privateKey).successor(), maxPathLength: 1, now: now,
            validity: info.validity.lifetime, random: random)
    }

    /// Returns a certificate of `other` that this CA has signed. A server that presents it after its own certificate
    /// from `other` is accepted by clients that trust only this CA.
    public func crossSign(
        _ other: CertificateAuthority, now: Timestamp, random: some RandomSource
    ) throws(StatusError) -> PEM {
        let subject = other.info.certificate
        // That of a self-signed certificate names its own key, and OpenSSL would look for no other issuer.
        let extensions = subject.extensions.filter { $0.oid != .X509ExtensionID.authorityKeyIdentifier }
        let certificate = try Self.issuing(other.info.subject) {
            try Certificate(
                version: .v3, serialNumber: Self.serialNumber(random), publicKey: subject.publicKey,
                notValidBefore: min(now - Self.backdating, other.info.validity.notBefore).date,
                notValidAfter: subject.notValidAfter, issuer: info.certificate.subject, subject: subject.subject,
                extensions: try Certificate.Extensions(extensions), issuerPrivateKey: key)
        }
        return try PEM("the certificate", try certificate.serializeAsPEM())
    }
}

extension PrivateKey {
    /// Creates another key of the same type and size.
    public func successor() throws(StatusError) -> PrivateKey {
        switch try KeyType(of: key.publicKey, in: "the private key") {
        case .p256: PrivateKey()
        case .p384: PrivateKey(Certificate.PrivateKey(P384.Signing.PrivateKey()))
        case .ed25519: PrivateKey(Certificate.PrivateKey(Curve25519.Signing.PrivateKey()))
        case .rsa(let bits):
            try StatusError.mapping("cannot create a key", to: .internalError) {
                PrivateKey(Certificate.PrivateKey(try _RSA.Signing.PrivateKey(keySize: .init(bitCount: bits))))
            }
        }
    }
}

public import APICore
import Digests
import SwiftASN1
import X509

/// The contents of a certificate, parsed and ready to be verified.
public struct CertificateInfo: Sendable, Hashable {
    public let subject: CertificateSubject
    public let issuer: CertificateSubject
    public let dnsNames: [String]
    /// The IP addresses in canonical text (RFC 5952).
    public let addresses: [String]
    public let validity: CertificateValidity
    /// The serial number in lower-case hexadecimal.
    public let serialNumber: String
    /// The SHA-256 of the whole certificate in hexadecimal.
    public let fingerprint: String
    /// The SHA-256 of the public key, as in ``SigningRequest/publicKeyDigest``.
    public let publicKeyDigest: String
    /// Whether the certificate may issue others.
    public let isCA: Bool
    public let usages: [CertificateUsage]
    let certificate: Certificate

    /// Reads the only certificate in the text. Throws `badRequest` for anything else.
    public init(pem: PEM) throws(StatusError) {
        try self.init(pem.parse("the certificate") { try Certificate(pemDocument: $0) })
    }

    /// Reads DER, as a TLS connection provides its peer's certificate. Throws `badRequest` for anything else.
    public init(der: [UInt8]) throws(StatusError) {
        guard der.count <= PEM.maximumBytes else {
            throw StatusError(.badRequest, "the certificate has \(der.count) bytes")
        }
        try self.init(StatusError.mapping("the certificate cannot be read") { try Certificate(derEncoded: der) })
    }

    private init(_ certificate: Certificate) throws(StatusError) {
        let fields = try StatusError.mapping("the certificate cannot be read") { try Fields(certificate) }
        self.certificate = certificate
        subject = CertificateSubject(certificate.subject)
        issuer = CertificateSubject(certificate.issuer)
        validity = CertificateValidity(
            notBefore: Timestamp(certificate.notValidBefore), notAfter: Timestamp(certificate.notValidAfter))
        serialNumber = certificate.serialNumber.bytes.hexadecimal
        publicKeyDigest = try certificate.publicKey.digest()
        dnsNames = fields.dnsNames
        addresses = fields.addresses
        fingerprint = fields.fingerprint
        isCA = fields.isCA
        usages = fields.usages
    }
}

extension CertificateInfo {
    /// The values of the extensions, and the fingerprint.
    private struct Fields {
        var dnsNames: [String] = []
        var addresses: [String] = []
        var fingerprint: String
        var isCA = false
        var usages: [CertificateUsage] = []

        init(_ certificate: Certificate) throws {
            var serializer = DER.Serializer()
            try serializer.serialize(certificate)
            fingerprint = SHA256Digest.hexadecimal(of: serializer.serializedBytes)
            for name in try certificate.extensions.subjectAlternativeNames ?? SubjectAlternativeNames() {
                switch name {
                case .dnsName(let name): dnsNames.append(name)
                case .ipAddress(let octets): IPAddress(bytes: octets.bytes).map { addresses.append($0.description) }
                default: break
                }
            }
            if case .isCertificateAuthority = try certificate.extensions.basicConstraints {
                isCA = try certificate.extensions.keyUsage?.keyCertSign ?? false
            }
            let listed = try certificate.extensions.extendedKeyUsage
            usages = CertificateUsage.allCases.filter { listed?.contains($0.extendedUsage) ?? false }
        }
    }
}

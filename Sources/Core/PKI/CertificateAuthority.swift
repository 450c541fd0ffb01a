public import APICore
import Crypto
public import Effects
import SwiftASN1
import X509

/// Issues certificates. A CA is a value: its owner stores ``certificate`` and ``privateKey`` as files.
///
/// The key leaves the process only as ``privateKey``. Except for a cross-signed CA, no certificate outlives the CA's
/// own, and none may issue others.
public struct CertificateAuthority: Sendable {
    /// How far in the past the validity of a certificate starts, for peers whose clocks are behind.
    public static let backdating = Duration.seconds(300)

    public let info: CertificateInfo
    /// The certificate that clients trust.
    public let certificate: PEM
    let key: Certificate.PrivateKey

    /// Creates a CA from its stored certificate and key.
    ///
    /// Throws `badRequest` if one of the two cannot be read, they do not belong together, or the certificate is not
    /// that of a CA.
    public init(certificate: PEM, privateKey: PEM) throws(StatusError) {
        let key = try PrivateKey(pem: privateKey)
        let info = try CertificateInfo(pem: certificate)
        guard info.isCA else {
            throw StatusError(.badRequest, "the certificate of \(info.subject.commonName) is not that of a CA")
        }
        guard try key.publicKeyDigest == info.publicKeyDigest else {
            throw StatusError(
                .badRequest, "the private key does not belong to the CA \(info.subject.commonName)")
        }
        self.info = info
        self.certificate = certificate
        self.key = key.key
    }

    /// Creates a CA with a new key. `random` provides the serial number.
    public static func selfSigned(
        commonName: String, now: Timestamp, validity: Duration = .seconds(3650 * 86_400), random: some RandomSource
    ) throws(StatusError) -> CertificateAuthority {
        try selfSigned(
            commonName: commonName, key: PrivateKey(), maxPathLength: 0, now: now, validity: validity, random: random)
    }

    static func selfSigned(
        commonName: String, key: PrivateKey, maxPathLength: Int, now: Timestamp, validity: Duration,
        random: some RandomSource
    ) throws(StatusError) -> CertificateAuthority {
        let subject = CertificateSubject(commonName: commonName)
        let certificate = try issuing(subject) {
            try Certificate(
                version: .v3, serialNumber: serialNumber(random), publicKey: key.key.publicKey,
                notValidBefore: (now - backdating).date, notValidAfter: (now + validity).date,
                issuer: subject.distinguishedName, subject: subject.distinguishedName,
                extensions: Certificate.Extensions {
                    Critical(BasicConstraints.isCertificateAuthority(maxPathLength: maxPathLength))
                    Critical(KeyUsage(keyCertSign: true, cRLSign: true))
                    SubjectKeyIdentifier(hash: key.key.publicKey)
                },
                issuerPrivateKey: key.key)
        }
        return try CertificateAuthority(
            certificate: PEM("the certificate", try certificate.serializeAsPEM()), privateKey: key.pem)
    }

    /// The private key in PKCS #8, for a file that only its owner may read.
    public var privateKey: PEM {
        get throws(StatusError) { try PEM("the CA's key", try key.serializeAsPEM()) }
    }

    /// Issues a certificate with a new key.
    public func issue(
        _ profile: CertificateProfile, now: Timestamp, validity: Duration, random: some RandomSource
    ) throws(StatusError) -> (certificate: PEM, privateKey: PrivateKey) {
        let key = PrivateKey()
        return (try issue(profile, to: key.key.publicKey, now: now, validity: validity, random: random), key)
    }

    /// Issues a certificate for the key of a signing request. Nothing else in the request is used: `profile`
    /// determines the holder and the purpose of the certificate.
    public func sign(
        _ request: SigningRequest, as profile: CertificateProfile, now: Timestamp, validity: Duration,
        random: some RandomSource
    ) throws(StatusError) -> PEM {
        try issue(profile, to: request.publicKey, now: now, validity: validity, random: random)
    }

    private func issue(
        _ profile: CertificateProfile, to publicKey: Certificate.PublicKey, now: Timestamp, validity: Duration,
        random: some RandomSource
    ) throws(StatusError) -> PEM {
        guard info.validity.contains(now) else {
            let name = info.subject.commonName
            throw StatusError(
                .serviceUnavailable, "the CA \(name) is valid only until \(info.validity.notAfter)")
        }
        let end = min(now + validity, info.validity.notAfter)
        let extensions = try extensions(for: profile, publicKey)
        let certificate = try Self.issuing(profile.subject) {
            try Certificate(
                version: .v3, serialNumber: Self.serialNumber(random), publicKey: publicKey,
                notValidBefore: (now - Self.backdating).date, notValidAfter: end.date,
                issuer: info.certificate.subject, subject: profile.subject.distinguishedName, extensions: extensions,
                issuerPrivateKey: key)
        }
        return try PEM("the certificate", try certificate.serializeAsPEM())
    }

    private func extensions(
        for profile: CertificateProfile, _ publicKey: Certificate.PublicKey
    ) throws(StatusError) -> Certificate.Extensions {
        let names = try profile.subjectAlternativeNames()
        return try Self.issuing(profile.subject) {
            try Certificate.Extensions {
                Critical(BasicConstraints.notCertificateAuthority)
                Critical(KeyUsage(digitalSignature: true))
                try ExtendedKeyUsage(profile.usages.map(\.extendedUsage))
                SubjectKeyIdentifier(hash: publicKey)
                AuthorityKeyIdentifier(keyIdentifier: SubjectKeyIdentifier(hash: key.publicKey).keyIdentifier)
                if !names.isEmpty { SubjectAlternativeNames(names) }
            }
        }
    }

    static func issuing<Value>(
        _ subject: CertificateSubject, _ body: () throws -> Value
    ) throws(StatusError) -> Value {
        try StatusError.mapping("cannot issue the certificate of \(subject.commonName)", to: .internalError, body)
    }

    /// 19 random bytes with the top bit clear: positive, and within the 20 bytes that RFC 5280 allows.
    static func serialNumber(_ random: some RandomSource) -> Certificate.SerialNumber {
        var bytes = random.bytes(19)
        bytes[0] = bytes[0] & 0x7F | 0x40
        return Certificate.SerialNumber(bytes: bytes)
    }
}

extension CertificateProfile {
    /// Returns the names and addresses of the certificate. Throws `invalid` for a name or an address that cannot be
    /// in one, and for a profile without a common name or with missing or repeated usages.
    fileprivate func subjectAlternativeNames() throws(StatusError) -> [GeneralName] {
        guard !subject.commonName.isEmpty, !usages.isEmpty, Set(usages).count == usages.count else {
            throw StatusError(.invalid, "a certificate must have a common name and no duplicate usages")
        }
        var names: [GeneralName] = []
        for name in dnsNames {
            guard Self.isDNSName(name) else { throw StatusError(.invalid, "\"\(name)\" is not a DNS name") }
            names.append(.dnsName(name))
        }
        for text in addresses {
            guard let address = IPAddress(text) else { throw StatusError(.invalid, "\"\(text)\" is not an IP address") }
            names.append(.ipAddress(ASN1OctetString(contentBytes: address.bytes[...])))
        }
        return names
    }

    private static func isDNSName(_ name: String) -> Bool {
        guard name.utf8.count <= 253 else { return false }
        let labels = name.split(separator: ".", omittingEmptySubsequences: false)
        return labels.enumerated().allSatisfy { index, label in
            if label == "*" { return index == 0 && labels.count > 1 }
            let isOfLetters = label.utf8.allSatisfy { $0 < 0x80 && ($0 == UInt8(ascii: "-") || $0.isLetterOrDigit) }
            return (1...63).contains(label.utf8.count) && isOfLetters && label.first != "-" && label.last != "-"
        }
    }
}

extension UInt8 {
    fileprivate var isLetterOrDigit: Bool {
        switch self {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"):
            true
        default: false
        }
    }
}

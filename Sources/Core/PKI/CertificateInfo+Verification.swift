public import APICore
import SwiftASN1
import X509

/// The reason why a certificate is not accepted.
public enum CertificateRejection: Sendable, Hashable {
    /// The issuer is another CA, or someone who pretended to be this one.
    case notIssuedByCA(String)
    case notYetValid(notBefore: Timestamp)
    case expired(notAfter: Timestamp)
    case caNotValid(CertificateValidity)
    case wrongUsage(CertificateUsage)
    /// The certificate restricts itself in a way that this code does not support.
    case unknownCriticalExtension(String)
}

extension CertificateRejection: CustomStringConvertible {
    public var description: String {
        switch self {
        case .notIssuedByCA(let name): "the certificate is not issued by \(name)"
        case .notYetValid(let notBefore): "the certificate is not valid before \(notBefore)"
        case .expired(let notAfter): "the certificate expired at \(notAfter)"
        case .caNotValid(let validity):
            "the CA's certificate is valid from \(validity.notBefore) to \(validity.notAfter)"
        case .wrongUsage(let usage): "the certificate is not valid for \(usage.rawValue)"
        case .unknownCriticalExtension(let identifier):
            "the certificate has the unknown critical extension \(identifier)"
        }
    }
}

extension CertificateInfo {
    /// Checks a chain of two: this certificate, issued by `ca`, presented at `now` for `usage`.
    ///
    /// Returns the first reason to reject it, or `nil` if it is valid. The TLS handshake checks that the holder has
    /// the private key. Checking revocation is up to the caller.
    public func rejection(
        by ca: CertificateInfo, for usage: CertificateUsage, at now: Timestamp
    ) -> CertificateRejection? {
        guard ca.isCA, isSigned(by: ca) else {
            return .notIssuedByCA(ca.subject.commonName)
        }
        guard ca.validity.contains(now) else { return .caNotValid(ca.validity) }
        if now < validity.notBefore { return .notYetValid(notBefore: validity.notBefore) }
        if now > validity.notAfter { return .expired(notAfter: validity.notAfter) }
        if let unknown = certificate.extensions.first(where: { $0.critical && !Self.known.contains($0.oid) }) {
            return .unknownCriticalExtension("\(unknown.oid)")
        }
        return usages.contains(usage) ? nil : .wrongUsage(usage)
    }

    /// Returns whether `issuer` has signed this certificate, whatever their dates and usages are.
    public func isSigned(by issuer: CertificateInfo) -> Bool {
        issuer.certificate.subject == certificate.issuer
            && issuer.certificate.publicKey.isValidSignature(certificate.signature, for: certificate)
    }

    /// Returns the root certificates in a text, which are those that have signed themselves. Their signatures prove
    /// that they are undamaged.
    ///
    /// Throws `badRequest` if there is none, or if one of the certificates in the text cannot be read.
    public static func roots(in pem: PEM) throws(StatusError) -> [CertificateInfo] {
        let roots = try StatusError.mapping("the certificates cannot be read") {
            try PEMDocument.parseMultiple(pemString: pem.text)
                .filter { $0.discriminator == Certificate.defaultPEMDiscriminator }
                .map { try CertificateInfo(der: $0.derBytes) }
                .filter { $0.isSigned(by: $0) }
        }
        guard !roots.isEmpty else { throw StatusError(.badRequest, "there is no valid root certificate") }
        return roots
    }

    /// Returns the certificates in a text, in which each is issued by the next, as a TLS server sends them.
    ///
    /// Throws `badRequest` if there is none, if the text has anything else, or if they are in another order.
    public static func chain(in pem: PEM) throws(StatusError) -> [CertificateInfo] {
        guard pem.text.utf8.count <= PEM.maximumBytes else {
            throw StatusError(.badRequest, "the chain has more than \(PEM.maximumBytes) bytes")
        }
        let documents = try StatusError.mapping("the certificates cannot be read") {
            try PEMDocument.parseMultiple(pemString: pem.text)
        }
        guard !documents.isEmpty, documents.allSatisfy({ $0.discriminator == Certificate.defaultPEMDiscriminator })
        else { throw StatusError(.badRequest, "expected certificates in PEM, and nothing else") }
        let chain = try StatusError.mapping("the certificates cannot be read") {
            try documents.map { try CertificateInfo(der: $0.derBytes) }
        }
        for (certificate, next) in zip(chain, chain.dropFirst()) where !certificate.isSigned(by: next) {
            throw StatusError(
                .badRequest,
                "\"\(certificate.subject.commonName)\" is not issued by \"\(next.subject.commonName)\", which follows "
                    + "it: put the server's certificate first, and each CA after what it has issued")
        }
        return chain
    }

    /// Returns whether the certificate is valid for a DNS name. A wildcard stands for one label (RFC 9525, 6.3).
    public func covers(_ name: String) -> Bool {
        let name = name.lowercased()
        let wildcard = "*" + name.drop { $0 != "." }
        return dnsNames.contains { [name, wildcard].contains($0.lowercased()) }
    }

    /// The supported extensions.
    private static let known: [ASN1ObjectIdentifier] = [
        .X509ExtensionID.basicConstraints, .X509ExtensionID.keyUsage, .X509ExtensionID.extendedKeyUsage,
        .X509ExtensionID.subjectAlternativeName, .X509ExtensionID.subjectKeyIdentifier,
        .X509ExtensionID.authorityKeyIdentifier,
    ]
}

import APICore
import SwiftASN1
import X509

/// The subject of a certificate. Kubernetes uses the common name as the user and the organizations as its groups.
public struct CertificateSubject: Sendable, Hashable {
    public var commonName: String
    public var organizations: [String]

    public init(commonName: String, organizations: [String] = []) {
        self.commonName = commonName
        self.organizations = organizations
    }
}

extension CertificateSubject {
    /// Reads only the subject of a certificate in DER, without decoding its key and extensions as ``CertificateInfo``
    /// does. Verifies nothing, and returns `nil` if there is no subject.
    public init?(ofCertificate der: [UInt8]) {
        func children(of node: ASN1Node?) -> [ASN1Node] {
            guard case .constructed(let nodes)? = node?.content else { return [] }
            return Array(nodes)
        }
        let signed = children(of: try? DER.parse(der)).first
        // The algorithm, the issuer and the validity precede the subject (RFC 5280, section 4.1).
        let sequences = children(of: signed).filter { $0.identifier == .sequence }
        guard sequences.count > 3, let name = try? DistinguishedName(derEncoded: sequences[3]) else { return nil }
        self.init(name)
    }

    /// Takes the last common name and all organizations, and ignores the rest of the name.
    init(_ name: DistinguishedName) {
        func values(_ type: ASN1ObjectIdentifier) -> [String] {
            // A text in an unsupported encoding is represented by its bytes. Other programs may be able to read it,
            // and a group that is not shown here would be granted to whoever requests it.
            name.flatMap { $0 }.filter { $0.type == type }.map { (String($0.value) ?? "\($0.value)").streamSafe }
        }
        commonName = values(.RDNAttributeType.commonName).last ?? ""
        organizations = values(.RDNAttributeType.organizationName)
    }

    var distinguishedName: DistinguishedName {
        let groups = organizations.map {
            RelativeDistinguishedName.Attribute(type: .RDNAttributeType.organizationName, utf8String: $0)
        }
        let name = RelativeDistinguishedName.Attribute(type: .RDNAttributeType.commonName, utf8String: commonName)
        return DistinguishedName((groups + [name]).map { RelativeDistinguishedName($0) })
    }
}

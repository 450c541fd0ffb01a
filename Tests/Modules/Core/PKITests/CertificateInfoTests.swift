import CorbelAPI
import EffectsLinux
import PKI
import Testing

@Suite("Reading and checking certificates")
struct CertificateInfoTests {
    let ca: CertificateAuthority

    init() throws {
        ca = try .selfSigned(commonName: "corbel-ca", now: .issuing, random: CountedBytes())
    }

    private func leaf(
        _ profile: CertificateProfile = .client("a"), by other: CertificateAuthority? = nil
    ) throws -> CertificateInfo {
        let issued = try (other ?? ca).issue(
            profile, now: .issuing, validity: .days(90), random: CountedBytes(first: 0xFE))
        return try CertificateInfo(pem: issued.certificate)
    }

    @Test("All parts of a certificate can be read")
    func parsesAllFields() throws {
        let profile = CertificateProfile(
            CertificateSubject(commonName: "etcd", organizations: ["a", "b"]),
            [.clientAuthentication, .serverAuthentication], dnsNames: ["localhost"], addresses: ["127.0.0.1", "::1"])
        let info = try leaf(profile)
        #expect(info.subject == profile.subject)
        #expect(info.issuer == CertificateSubject(commonName: "corbel-ca"))
        #expect(info.dnsNames == ["localhost"])
        #expect(info.addresses == ["127.0.0.1", "::1"])
        #expect(info.usages == [.serverAuthentication, .clientAuthentication])
        #expect(info.serialNumber == "7eff000102030405060708090a0b0c0d0e0f10")
        #expect(!info.isCA)
        #expect(ca.info.isCA)
    }

    @Test("A server certificate has each address once, in canonical form")
    func canonicalisesAddresses() {
        let names = ["2001:DB8:0::10", "2001:db8::10", "b.example", "a.example", "b.example", "0.0.0.0", "0::0"]
        let profile = CertificateProfile.server("test", reachedAs: names)
        #expect(profile.addresses == ["2001:db8::10"])
        #expect(profile.dnsNames == ["a.example", "b.example"])
    }

    @Test("openssl agrees on fingerprint, serial number and dates, and the DER form is equivalent")
    func agreesWithOpenSSL() async throws {
        let issued = try ca.issue(.client("a"), now: .issuing, validity: .days(90), random: CountedBytes())
        let info = try CertificateInfo(pem: issued.certificate)
        try await OpenSSL.with { openssl in
            try await openssl.write(issued.certificate, to: "leaf.pem")
            let text = try await openssl(
                "x509 -in leaf.pem -noout -serial -fingerprint -sha256 -dates -dateopt iso_8601")
            let plain = text.lowercased().replacing(":", with: "")
            #expect(plain.contains("fingerprint=\(info.fingerprint)"))
            #expect(plain.contains("serial=\(info.serialNumber)"))
            for moment in [info.validity.notBefore, info.validity.notAfter] {
                #expect(text.contains(moment.rfc3339.replacing("T", with: " ")))
            }
            _ = try await openssl("x509 -in leaf.pem -outform DER -out leaf.der")
            #expect(try CertificateInfo(der: try await openssl.bytes("leaf.der")) == info)
        }
    }

    @Test("Of several certificates, the roots are those that have signed themselves")
    func findsSelfSignedRoots() throws {
        let other = try CertificateAuthority.selfSigned(commonName: "other", now: .issuing, random: CountedBytes())
        let issued = try ca.issue(.client("a"), now: .issuing, validity: .days(90), random: CountedBytes())
        let text = ca.certificate.text + issued.certificate.text + other.certificate.text
        #expect(try CertificateInfo.roots(in: PEM(text: text)) == [ca.info, other.info])
        #expect(statusError { try CertificateInfo.roots(in: issued.certificate) }?.reason == .badRequest)
    }

    @Test("A root certificate that ends early is refused, and so is any change of what it says")
    func rejectsDamagedRoot() throws {
        let content = ca.certificate.bytes
        // Without only its last line break, a certificate is complete.
        for index in content.indices.dropLast() {
            let truncated = PEM(bytes: Array(content.prefix(index)))
            #expect(statusError { try CertificateInfo.roots(in: truncated) }?.reason == .badRequest)
            var changed = content
            changed[index] ^= 1
            // A few bits of the encoding have no meaning.
            let roots = (try? CertificateInfo.roots(in: PEM(bytes: changed))) ?? [ca.info]
            #expect(roots.map(\.publicKeyDigest) == [ca.info.publicKeyDigest])
        }
    }

    @Test("Malformed certificates are refused")
    func rejectsMalformedCertificates() {
        #expect(statusError { try CertificateInfo(pem: PEM(text: "no")) }?.reason == .badRequest)
        #expect(statusError { try CertificateInfo(der: [0x30, 0x03, 0x02, 0x01]) }?.reason == .badRequest)
        let long = [UInt8](repeating: 0x30, count: 70_000)
        #expect(statusError { try CertificateInfo(der: long) }?.message == "the certificate has 70000 bytes")
    }

    // MARK: - Verification

    @Test("A valid certificate is accepted from its first second to its last")
    func acceptsThroughoutValidity() throws {
        let info = try leaf()
        for moment in [info.validity.notBefore, .issuing, info.validity.notAfter] {
            #expect(info.rejection(by: ca.info, for: .clientAuthentication, at: moment) == nil)
        }
    }

    @Test("A certificate of another CA is refused, even if the CA has the same name")
    func rejectsCertificateOfOtherCA() throws {
        for name in ["corbel-ca", "other"] {
            let other = try CertificateAuthority.selfSigned(commonName: name, now: .issuing, random: CountedBytes())
            let info = try leaf(by: other)
            #expect(
                info.rejection(by: ca.info, for: .clientAuthentication, at: .issuing)
                    == .notIssuedByCA("corbel-ca"))
        }
    }

    @Test("A leaf certificate is not accepted as a CA, not even for itself")
    func rejectsLeafAsCA() throws {
        let info = try leaf()
        #expect(info.rejection(by: info, for: .clientAuthentication, at: .issuing) == .notIssuedByCA("a"))
    }

    @Test("A certificate is refused outside its validity, for another use, and when its CA has expired")
    func rejectsInvalidTimeOrUsage() throws {
        let info = try leaf()
        let (start, end) = (info.validity.notBefore, info.validity.notAfter)
        func rejection(_ usage: CertificateUsage, at moment: Timestamp) -> CertificateRejection? {
            info.rejection(by: ca.info, for: usage, at: moment)
        }
        #expect(rejection(.clientAuthentication, at: end + .seconds(1)) == .expired(notAfter: end))
        #expect(rejection(.serverAuthentication, at: .issuing) == .wrongUsage(.serverAuthentication))
        #expect(
            rejection(.clientAuthentication, at: .issuing + .days(4000)) == .caNotValid(ca.info.validity))
        #expect(
            rejection(.clientAuthentication, at: start - .seconds(1)) == .caNotValid(ca.info.validity))
        let later = try ca.issue(
            .client("a"), now: .issuing + .days(10), validity: .days(1), random: CountedBytes())
        let early = try CertificateInfo(pem: later.certificate)
        #expect(
            early.rejection(by: ca.info, for: .clientAuthentication, at: .issuing)
                == .notYetValid(notBefore: early.validity.notBefore))
    }

    @Test("A certificate with an unknown critical extension is refused")
    func rejectsUnknownCriticalExtension() async throws {
        // This version of openssl can issue certificates only from the present on.
        let now = SystemClock().now
        let ca = try CertificateAuthority.selfSigned(commonName: "corbel-ca", now: now, random: CountedBytes())
        try await OpenSSL.with { openssl in
            try await openssl.write(ca.certificate, to: "ca.pem")
            try await openssl.write(ca.privateKey, to: "ca.key")
            try await openssl.write("1.2.3.4=critical,ASN1:NULL\nextendedKeyUsage=clientAuth\n", to: "extensions")
            _ = try await openssl("req -new -newkey ed25519 -nodes -keyout key.pem -out request.pem -subj /CN=a")
            _ = try await openssl(
                "x509 -req -in request.pem -CA ca.pem -CAkey ca.key -out leaf.pem -days 36500 -extfile extensions")
            let info = try CertificateInfo(pem: try await openssl.read("leaf.pem"))
            #expect(
                info.rejection(by: ca.info, for: .clientAuthentication, at: now + .days(1))
                    == .unknownCriticalExtension("1.2.3.4"))
        }
    }

    @Test(
        "Every rejection is a sentence that names its subject",
        arguments: [
            (CertificateRejection.notIssuedByCA("corbel-ca"), "is not issued by corbel-ca"),
            (.notYetValid(notBefore: .issuing), "is not valid before \(Timestamp.issuing)"),
            (.expired(notAfter: .issuing), "expired at \(Timestamp.issuing)"),
            (
                .caNotValid(CertificateValidity(notBefore: .issuing, notAfter: .issuing + .days(1))),
                "from \(Timestamp.issuing) to \(Timestamp.issuing + .days(1))"
            ),
            (.wrongUsage(.clientAuthentication), "is not valid for client authentication"),
            (.unknownCriticalExtension("1.2.3.4"), "has the unknown critical extension 1.2.3.4"),
        ])
    func describesRejections(rejection: CertificateRejection, end: String) {
        #expect("\(rejection)".hasSuffix(end))
    }

    // MARK: - Renewal

    @Test(
        "A certificate is due for renewal when less than a third of its lifetime is left",
        arguments: [(0, false), (59, false), (60, false), (61, true), (90, true), (200, true)])
    func isDueInLastThird(day: Int, isDue: Bool) {
        let validity = CertificateValidity(notBefore: .issuing, notAfter: .issuing + .days(90))
        #expect(validity.isDueForRenewal(at: .issuing + .days(day)) == isDue)
        #expect(validity.renewalTime == .issuing + .days(60))
    }
}

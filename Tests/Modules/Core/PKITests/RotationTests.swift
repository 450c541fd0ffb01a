import CorbelAPI
import Effects
import EffectsLinux
import PKI
import Testing

@Suite("Replacing CAs and keys")
struct RotationTests {
    private let now = SystemClock().now
    private let random = SystemRandom()

    @Test("A client that trusts only one of two CAs accepts a server of the other, by its cross-signed CA")
    func crossSignsBothWays() async throws {
        try await OpenSSL.with { openssl in
            let usage = "-addext keyUsage=critical,digitalSignature,keyCertSign"
            _ = try await openssl("req -x509 -newkey rsa:2048 -nodes -subj /CN=first \(usage) -keyout a.key -out a.crt")
            let old = try await CertificateAuthority(
                certificate: openssl.read("a.crt"), privateKey: openssl.read("a.key"))
            // The certificate is valid from the moment at which openssl has created it.
            let now = try CertificateInfo(pem: old.certificate).validity.notBefore
            let new = try old.successor(commonName: "second", now: now, random: random)
            try await openssl.write(new.certificate, to: "b.crt")
            #expect(try await openssl("x509 -in b.crt -noout -text").contains("(2048 bit)"))
            for (issuer, other, trusted) in [(new, old, "a.crt"), (old, new, "b.crt")] {
                let profile = CertificateProfile.server("api", dnsNames: ["api"], addresses: [])
                let server = try issuer.issue(profile, now: now, validity: .seconds(600), random: random)
                try await openssl.write(server.certificate, to: "server.crt")
                try await openssl.write(other.crossSign(issuer, now: now, random: random), to: "cross.crt")
                _ = try await openssl("verify -CAfile \(trusted) server.crt", expecting: 2)
                _ = try await openssl("verify -CAfile \(trusted) -untrusted cross.crt server.crt")
            }
        }
    }

    @Test("A host follows a chain of announcements, keeps other CAs, and ignores what a retired key signs")
    func followsAnnouncements() throws {
        let cas = try (0...3).map {
            try CertificateAuthority.selfSigned(commonName: "CA \($0)", now: now, random: random).certificate
        }
        let keys = [Signer(), Signer(), Signer()]
        func finish(_ index: Int, by signer: Signer) throws -> KeyAnnouncement {
            try KeyAnnouncement(
                cas: [cas[index]], retired: [cas[index - 1]], revisionKey: keys[index].verifier, signedBy: signer)
        }
        func follow(_ announcements: [KeyAnnouncement]) throws -> ([PEM], SignatureVerifier) {
            let next = KeyAnnouncement.following(
                announcements, caBundle: PEM(text: cas[3].text + cas[0].text), revisionKey: try keys[0].verifier)
            return (next.caBundle.blocks, next.revisionKey)
        }
        let chain = [try finish(1, by: keys[0]), try finish(2, by: keys[1])]
        #expect(try follow(chain) == ([cas[3], cas[2]], keys[2].verifier))
        #expect(try follow([chain[0], finish(2, by: keys[0])]) == ([cas[3], cas[1]], keys[1].verifier))
        var forged = chain[0].json
        forged["cas"] = [.string(cas[2].text)]
        #expect(try follow([KeyAnnouncement(json: forged)]) == ([cas[3], cas[0]], keys[0].verifier))
    }
}

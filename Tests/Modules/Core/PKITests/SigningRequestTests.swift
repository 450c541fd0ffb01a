import CorbelAPI
import Digests
import Effects
import PKI
import Testing

@Suite("Signing requests")
struct SigningRequestTests {
    let ca: CertificateAuthority

    init() throws {
        ca = try .selfSigned(commonName: "corbel-ca", now: .issuing, random: CountedBytes())
    }

    @Test("openssl verifies our request, and reads its subject")
    func opensslVerifiesRequest() async throws {
        let subject = CertificateSubject(commonName: "corbel:host:default:h1", organizations: ["corbel:hosts"])
        let request = try SigningRequest(subject, key: PrivateKey())
        #expect(request.claimedSubject == subject)
        try await OpenSSL.with { openssl in
            try await openssl.write(request.pem, to: "request.pem")
            let text = try await openssl("req -in request.pem -verify -noout -text")
            #expect(text.contains("verify OK"))
            #expect(text.contains("Subject: O = corbel:hosts, CN = corbel:host:default:h1"))
        }
    }

    @Test(
        "Requests made by openssl are accepted for the allowed types of keys",
        arguments: [
            ("ec -pkeyopt ec_paramgen_curve:P-256", KeyType.p256),
            ("ec -pkeyopt ec_paramgen_curve:P-384", .p384),
            ("ed25519", .ed25519),
            ("rsa:2048", .rsa(bits: 2048)),
            ("rsa:3072", .rsa(bits: 3072)),
        ])
    func acceptsOpenSSLRequests(algorithm: String, keyType: KeyType) async throws {
        try await OpenSSL.with { openssl in
            _ = try await openssl(
                "req -new -newkey \(algorithm) -nodes -keyout key.pem -out request.pem -subj /O=system:masters/CN=root")
            let request = try SigningRequest(pem: try await openssl.read("request.pem"))
            #expect(request.keyType == keyType)
            #expect(request.claimedSubject == CertificateSubject(commonName: "root", organizations: ["system:masters"]))
            _ = try await openssl("pkey -in key.pem -pubout -outform DER -out public.der")
            #expect(request.publicKeyDigest == SHA256Digest.hexadecimal(of: try await openssl.bytes("public.der")))

            let certificate = try ca.sign(
                request, as: .client("host-1", organizations: ["hosts"]), now: .issuing, validity: .days(1),
                random: CountedBytes())
            try await openssl.write(ca.certificate, to: "ca.pem")
            try await openssl.write(certificate, to: "leaf.pem")
            let time = Timestamp.issuing.seconds
            _ = try await openssl("verify -attime \(time) -CAfile ca.pem -purpose sslclient leaf.pem")
            let info = try CertificateInfo(pem: certificate)
            #expect(info.subject == CertificateSubject(commonName: "host-1", organizations: ["hosts"]))
            #expect(info.publicKeyDigest == request.publicKeyDigest)
            #expect(try PrivateKey(pem: try await openssl.read("key.pem")).publicKeyDigest == info.publicKeyDigest)
        }
    }

    @Test("A name in an unsupported encoding is neither decoded nor ignored")
    func keepsNamesInUnsupportedEncoding() async throws {
        try await OpenSSL.with { openssl in
            // Encode all text as T61String.
            try await openssl.write("[req]\nstring_mask=MASK:4\ndistinguished_name=name\n[name]\n", to: "t61.cnf")
            _ = try await openssl(
                "req -config t61.cnf -new -newkey ed25519 -nodes -keyout key.pem -out request.pem"
                    + " -subj /O=admins/CN=ada")
            let subject = try SigningRequest(pem: try await openssl.read("request.pem")).claimedSubject
            #expect(subject.organizations.count == 1 && subject.organizations != ["admins"])
            #expect(!subject.commonName.isEmpty && subject.commonName != "ada")
        }
    }

    @Test(
        "A request with a weak or unusual key is refused",
        arguments: [
            "rsa:1024", "ec -pkeyopt ec_paramgen_curve:P-521", "ec -pkeyopt ec_paramgen_curve:secp256k1", "ed448",
        ])
    func rejectsWeakKeys(algorithm: String) async throws {
        try await OpenSSL.with { openssl in
            _ = try await openssl("req -new -newkey \(algorithm) -nodes -keyout key.pem -out request.pem -subj /CN=a")
            let pem = try await openssl.read("request.pem")
            #expect(statusError { try SigningRequest(pem: pem) }?.reason == .badRequest)
        }
    }

    @Test("A request that was changed after it was signed is refused")
    func rejectsTamperedRequest() async throws {
        try await OpenSSL.with { openssl in
            _ = try await openssl(
                "req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout k -out request.der -outform DER"
                    + " -subj /CN=honest")
            var der = try await openssl.bytes("request.der")
            let name = Array("honest".utf8)
            let start = try #require(der.indices.first { der[$0...].starts(with: name) })
            der[start] = UInt8(ascii: "H")
            let text =
                "-----BEGIN CERTIFICATE REQUEST-----\n\(lines(Base64.encode(der)))-----END CERTIFICATE REQUEST-----\n"
            let error = statusError { try SigningRequest(pem: PEM(text: text)) }
            #expect(error?.message == "the signing request is not signed with the key that it contains")
        }
    }

    private func lines(_ text: String) -> String {
        stride(from: 0, to: text.count, by: 64).map { String(text.dropFirst($0).prefix(64)) + "\n" }.joined()
    }

    @Test("Text that another program may read as a different request is refused")
    func rejectsAmbiguousText() throws {
        func text(_ name: String) throws -> String {
            try SigningRequest(CertificateSubject(commonName: name), key: PrivateKey()).pem.text
        }
        let (first, second) = (try text("viewer"), try text("admin"))
        let spaced = second.replacing("REQUEST-----\n", with: "REQUEST----- \n")
        let texts = [
            // swift-asn1 reads the first of these, and Go's encoding/pem the second.
            "x" + first + spaced,
            "x" + first, " " + first, first + spaced, first + second, "a word\n" + first, first + "a word\n",
            first + "-----BEGIN", first.replacing("\n-----END", with: "\n-----END CERTIFICATE REQUEST-----\n-----END"),
        ]
        for text in texts {
            #expect(statusError { try SigningRequest(pem: PEM(text: text)) }?.reason == .badRequest, "\(text)")
        }
    }

    @Test("Blank lines around a request, and Windows line endings, are ignored")
    func ignoresBlankLinesAndCRLF() throws {
        let good = try SigningRequest(CertificateSubject(commonName: "a"), key: PrivateKey()).pem
        let texts = [
            "\n \n" + good.text + "\n\t\n", good.text.replacing("\n", with: "\r\n"), String(good.text.dropLast()),
        ]
        for text in texts {
            #expect(try SigningRequest(pem: PEM(text: text)).pem == good)
        }
    }

    @Test("Malformed requests are refused, and those that are too long are not even parsed")
    func rejectsMalformedRequests() throws {
        let good = try SigningRequest(CertificateSubject(commonName: "a"), key: PrivateKey()).pem
        let cases: [(String, String)] = [
            ("", "cannot be read"),
            ("hello", "cannot be read"),
            (ca.certificate.text, "cannot be read"),
            (String(good.text.dropLast(40)), "cannot be read"),
            (good.text.replacing("A", with: "!"), "cannot be read"),
            (String(repeating: "\n", count: SigningRequest.maximumBytes) + good.text, "at most 16384 are allowed"),
        ]
        for (text, message) in cases {
            let error = statusError { try SigningRequest(pem: PEM(text: text)) }
            #expect(error?.reason == .badRequest)
            #expect(error?.message.contains(message) == true, "\(message): \(error?.message ?? "accepted")")
        }
    }
}

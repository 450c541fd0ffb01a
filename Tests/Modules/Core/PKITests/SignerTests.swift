import CorbelAPI
import PKI
import Testing

@Suite("Signing revisions")
struct SignerTests {
    private let message = Array("revision 1".utf8)

    @Test("A signature is valid only for its message and its key")
    func signatureBindsMessageAndKey() throws {
        let signer = Signer()
        let signature = try signer.sign(message)
        #expect(signature.count == 64)
        #expect(try signer.verifier.isValid(signature, for: message))
        #expect(try !signer.verifier.isValid(signature, for: message + [0]))
        #expect(try !Signer().verifier.isValid(signature, for: message))
        var bent = signature
        bent[5] ^= 1
        #expect(try !signer.verifier.isValid(bent, for: message))
        #expect(try !signer.verifier.isValid([], for: message))
        #expect(try !signer.verifier.isValid(Array(signature.dropLast()), for: message))
    }

    @Test("Keys can be stored, and keep their IDs")
    func keysRoundTripThroughPEM() throws {
        let signer = Signer()
        let again = try Signer(pem: signer.pem)
        let verifier = try SignatureVerifier(pem: signer.verifier.pem)
        #expect(try again.verifier == verifier)
        #expect(verifier.keyID.count == 64)
        #expect(verifier.isValid(try again.sign(message), for: message))
    }

    @Test("openssl verifies our signature, and creates the same one")
    func agreesWithOpenSSL() async throws {
        let signer = Signer()
        let signature = try signer.sign(message)
        try await OpenSSL.with { openssl in
            try await openssl.write(PEM(bytes: message), to: "message")
            try await openssl.write(signer.pem, to: "key.pem")
            try await openssl.write(signer.verifier.pem, to: "public.pem")
            _ = try await openssl("pkeyutl -sign -rawin -inkey key.pem -in message -out signature")
            #expect(try await openssl.bytes("signature") == signature)
            _ = try await openssl("pkeyutl -verify -rawin -pubin -inkey public.pem -in message -sigfile signature")
        }
    }

    @Test("Keys of other types are refused")
    func rejectsOtherKeyTypes() throws {
        let tls = try PrivateKey().pem
        #expect(statusError { try Signer(pem: tls) }?.message.contains("must be Ed25519") == true)
        #expect(statusError { try SignatureVerifier(pem: tls) }?.reason == .badRequest)
        #expect(statusError { try Signer(pem: PEM(text: "")) }?.reason == .badRequest)
    }
}

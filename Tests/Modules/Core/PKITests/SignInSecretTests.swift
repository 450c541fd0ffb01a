import TestSupport
import Testing

@testable import PKI

@Suite("Secrets of sign-ins")
struct SignInSecretTests {
    @Test("The challenge is that of RFC 7636, appendix B")
    func challengeMatchesRFC() throws {
        let secret = try #require(SignInSecret(verifier: "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"))
        #expect(secret.challenge == "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM")
    }

    @Test("Each value that appears in a URL is another one, and belongs to one secret")
    func derivedValuesDiffer() throws {
        let random = CountedRandom()
        let secrets = [SignInSecret(random: random), SignInSecret(random: random)]
        #expect(Set(secrets.flatMap { [$0.verifier, $0.challenge, $0.state, $0.nonce] }).count == 8)
        #expect(SignInSecret(verifier: secrets[0].verifier)?.state == secrets[0].state)
    }

    @Test("A browser without a secret cannot pass for one with an empty secret", arguments: ["", "AAAA", "?"])
    func rejectsInvalidVerifier(verifier: String) { #expect(SignInSecret(verifier: verifier) == nil) }
}

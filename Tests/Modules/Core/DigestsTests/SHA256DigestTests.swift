import Digests
import Testing

@Suite("SHA-256 digests")
struct SHA256DigestTests {
    @Test(
        "Digests match the test vectors of FIPS 180-4",
        arguments: [
            ("", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"),
            ("abc", "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"),
            (
                "abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq",
                "248d6a61d20638b8e5c026930c3e6039a33ce45964ff2167f6ecedd419db06c1"
            ),
            (String(repeating: "a", count: 1000), "41edece42d63e8d9bf515a9ba6932e1c20cbc9f5a5d134645adb5db1b9737ea3"),
        ])
    func matchesTestVectors(text: String, expected: String) {
        #expect(SHA256Digest.hexadecimal(of: Array(text.utf8)) == expected)
        #expect(SHA256Digest.prefixed(of: Array(text.utf8)) == "sha256:\(expected)")
    }

    @Test("An incremental digest equals the digest of all bytes at once")
    func incrementalDigestMatches() {
        var digest = SHA256Digest()
        #expect(digest.hexadecimal == SHA256Digest.hexadecimal(of: []))
        digest.update(Array("ab".utf8))
        digest.update(Array("c".utf8))
        #expect(digest.hexadecimal == SHA256Digest.hexadecimal(of: Array("abc".utf8)))
        #expect(digest.prefixed == SHA256Digest.prefixed(of: Array("abc".utf8)))
    }
}

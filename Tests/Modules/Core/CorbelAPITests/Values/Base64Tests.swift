import CorbelAPI
import TestSupport
import Testing

@Suite("Base64")
struct Base64Tests {
    @Test(
        "Test vectors of RFC 4648",
        arguments: [
            ("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foob", "Zm9vYg=="), ("fooba", "Zm9vYmE="),
            ("foobar", "Zm9vYmFy"),
        ])
    func matchesRFCTestVectors(text: String, encoded: String) {
        #expect(Base64.encode(Array(text.utf8)) == encoded)
        #expect(Base64.decode(encoded) == Array(text.utf8))
    }

    @Test("The alphabet contains + and /")
    func usesStandardAlphabet() {
        #expect(Base64.encode([0xFB, 0xFF, 0xBF]) == "+/+/")
        #expect(Base64.decode("+/+/") == [0xFB, 0xFF, 0xBF])
        #expect(Base64.decode("-_-_") == nil)
    }

    @Test("Line breaks are skipped anywhere")
    func lineBreaks() { #expect(Base64.decode("\nZm9v\r\nYg=\n=\n") == Array("foob".utf8)) }

    @Test(
        "Text with an invalid length, padding or alphabet is refused",
        arguments: [
            "Z", "Zg", "Zg=", "Zm9", "Zm9vY", "=", "==", "====", "Z===", "Zg===", "Zm9v=", "Zm9v====", "Zg==Zg==",
            "Z=g=",
            "=Zg=", "Zm 8", "Zm8 ", "Zm8é", "Zm8*", "Zm\u{00}8",
        ])
    func rejectsInvalidText(text: String) { #expect(Base64.decode(text) == nil) }

    @Test("Bytes survive a round trip")
    func roundTrip() {
        var generator = SeededGenerator(seed: 4648)
        for _ in 0..<1_000 {
            let bytes = generator.bytes(upTo: 100)
            #expect(Base64.decode(Base64.encode(bytes)) == bytes)
        }
    }
}

import CorbelAPI
import TestSupport
import Testing

@Suite("Percent-encoding")
struct PercentEncodingTests {
    private static func encoded(_ text: String) -> String {
        text.utf8.map { "%" + String($0 / 16, radix: 16) + String($0 % 16, radix: 16).uppercased() }.joined()
    }

    @Test("Encoded text is decoded, and malformed text is refused")
    func decodesValidAndRejectsMalformed() {
        var rng = SeededGenerator(seed: 3986)
        for _ in 0..<2000 {
            let text = rng.text() + rng.text()
            #expect(PercentEncoding.decode(Self.encoded(text)[...], plusIsSpace: false) == text)
            #expect(PercentEncoding.decode(PercentEncoding.encode(text)[...], plusIsSpace: true) == text)
            // Arbitrary bytes decode to some text or to `nil`, but never crash.
            let odd = String(decoding: rng.bytes(upTo: 12), as: UTF8.self).replacing("\u{FFFD}", with: "%")
            let decoded = PercentEncoding.decode(odd[...], plusIsSpace: true) ?? ""
            #expect(decoded.utf8.count <= odd.utf8.count)
        }
        for broken in ["%", "%4", "%zz", "a%", "%C3", "%FF%FE", "%+1"] {
            #expect(PercentEncoding.decode(broken[...], plusIsSpace: true) == nil, "\(broken)")
        }
        #expect(PercentEncoding.decode("a+b%2B", plusIsSpace: true) == "a b+")
        #expect(PercentEncoding.decode("a+b", plusIsSpace: true) == "a b")
        #expect(FormEncoding.encode([("a b", "c+d&e=é"), ("f", "")]) == "a%20b=c%2Bd%26e%3D%C3%A9&f=")
    }
}

import CorbelAPI
import Testing

@Suite("Text that would take quadratic time")
struct StreamSafeTests {
    @Test("Long runs are refused or cut", arguments: ["\u{301}\u{316}", "\u{F73}", "\u{1D165}", "\u{200D}", "🇩🇪"])
    func limitsRuns(unit: String) throws {
        let bytes = Array(("a" + String(repeating: unit, count: 1000) + "z").utf8)
        let repaired = String(repairing: bytes)
        #expect(String(checking: bytes) == nil)
        #expect(repaired.isStreamSafe && repaired.unicodeScalars.count == 131 && repaired.hasSuffix("\u{FFFD}z"))
        let document = [0x22] + bytes + [0x22]
        #expect(try JSONValue(parsing: document) == .string(repaired))
        var limits = JSONLimits()
        limits.requiresStreamSafeText = true
        #expect(throws: JSONError.self) { try JSONValue(parsing: document, limits: limits) }
    }

    @Test("Real languages are unchanged", arguments: ["Tiếng Việt", "क्षत्रिय", "བསྒྲུབས", "👨‍👩‍👧‍👦"])
    func keepsText(word: String) {
        let text = String(repeating: word, count: 500)
        #expect(String(checking: text.utf8) == text)
    }

    @Test("A short document cannot become many values")
    func limitsValues() {
        #expect(throws: JSONError.self) { try JSONValue(parsing: "[[0],[0]]", limits: JSONLimits(values: 4)) }
    }
}

import Testing

@Suite("Swift lexer")
struct SwiftLexerTests {
    private static func words(_ code: String) -> [String] {
        SwiftLexer(code).tokens.map { $0.kind == .string ? "'\($0.text)'" : $0.text }
    }

    @Test(
        "Code is split into tokens, without comments and the inside of literals",
        arguments: [
            ("a.b!?.c != d", ["a", ".", "b", "!?", ".", "c", "!=", "d"]),
            ("x // y\nz /* a /* b */ c */ w", ["x", "z", "w"]),
            (#"f("a // b", "\"{")"#, ["f", "(", "'a // b'", ",", "'{'", ")"]),
            (#""a \(b["c"] ?? "}") d""#, ["'a  d'", "(", "b", "[", "'c'", "]", "??", "'}'", ")"]),
            (##"#"a \(b) " \#(c)"# d"##, [#"'a \(b) " '"#, "(", "c", ")", "d"]),
            ("\"\"\"\n  \"a\" {\n  \"\"\" b", ["'\n  \"a\" {\n  '", "b"]),
            ("let r = /a\"{\\/}/; b", ["let", "r", "=", "''", ";", "b"]),
            ("let r = #/a\"/b/#\nc", ["let", "r", "=", "''", "c"]),
            ("a / b / c", ["a", "/", "b", "/", "c"]),
            ("1_000 + 2.5e3 + x.0", ["1_000", "+", "2.5e3", "+", "x", ".", "0"]),
            ("`default`.a", ["`default`", ".", "a"]),
            ("\"unterminated", ["'unterminated'"]),
        ])
    func splitsCodeIntoTokens(code: String, words: [String]) { #expect(Self.words(code) == words) }

    @Test("Tokens and comments have their line numbers")
    func recordsLineNumbers() {
        let lexer = SwiftLexer("a\n/* b\n c */ d\n\"\"\"\ne\n\"\"\"\nf // g\n")
        #expect(lexer.tokens.map(\.line) == [1, 3, 4, 7])
        #expect(lexer.comments.map(\.line) == [2, 3, 7])
    }

    @Test("A token records whether it directly follows the previous one")
    func recordsAdjacentTokens() {
        let marks = SwiftLexer("a! !b\n!c (d)!").tokens.filter { $0.text == "!" }
        #expect(marks.map(\.isAttached) == [true, false, false, true])
    }
}

import CorbelAPI
import Testing
import YAML

@Suite("Values of YAML 1.1, as Kubernetes' tools read them")
struct YAMLScalarTests {
    @Test(
        "A plain scalar has the same type as in sigs.k8s.io/yaml",
        arguments: [
            ("yes", true), ("On", true), ("y", true), ("no", false), ("OFF", false), ("n", false), ("True", true),
            ("~", .null), ("", .null), ("null", .null), ("NULL", .null), ("nULL", "nULL"),
            ("0644", .integer(420)), ("0o644", .integer(420)), ("0x1F", .integer(31)), ("0b101", .integer(5)),
            ("-0644", .integer(-420)), ("1_000", .integer(1000)), ("+7", .integer(7)), ("08", .double(8)),
            ("9223372036854775807", .integer(.max)), ("-9223372036854775808", .integer(.min)),
            ("18446744073709551615", .double(18_446_744_073_709_551_616)), ("1.5", .double(1.5)), (".5", .double(0.5)),
            ("1e3", .double(1000)), ("1.", .double(1)), ("12:30", "12:30"), ("1.2.3", "1.2.3"), ("0xZZ", "0xZZ"),
            ("-x", "-x"),
            ("2026-01-02", "2026-01-02"), ("1e", "1e"), ("+", "+"), ("_1", "_1"), ("yEs", "yEs"),
            ("infinity", "infinity"),
        ] as [(String, JSONValue)])
    func resolvesPlainScalars(text: String, expected: JSONValue) throws {
        #expect(try JSONValue(yaml: "k: \(text)")["k"] == expected)
    }

    @Test(
        "Quoted and block scalars are strings", arguments: ["'yes'", "\"0644\"", "|-\n  true", ">-\n  12", "!!str 12"])
    func quotedScalarsAreStrings(text: String) throws {
        #expect(try JSONValue(yaml: "k: \(text)")["k"]?.stringValue != nil)
    }

    @Test(
        "A tag determines the type",
        arguments: [
            ("!!int 0x10", .integer(16)), ("!!float 3", .integer(3)), ("!!bool yes", true), ("!!null ~", .null),
            ("!!int '12'", 12), ("!!binary aGk=", "hi"), ("!!timestamp 2001-01-01", "2001-01-01"), ("!mine 12", "12"),
        ] as [(String, JSONValue)])
    func tagDeterminesType(text: String, expected: JSONValue) throws {
        #expect(try JSONValue(yaml: "k: \(text)")["k"] == expected)
    }

    @Test(
        "Keys become strings",
        arguments: [
            ("1", "1"), ("yes", "true"), ("1.5", "1.5"), ("'yes'", "yes"), ("!!str yes", "yes"), ("0x10", "16"),
        ])
    func keysBecomeStrings(text: String, expected: String) throws {
        #expect(try JSONValue(yaml: "\(text): x").objectValue?.keys == [expected])
    }
}

@Suite("YAML documents, anchors and limits")
struct YAMLDocumentTests {
    @Test("A stream has all its documents, with their lines")
    func parsesAllDocuments() throws {
        let documents = try YAMLDocument.stream(parsing: "# first\na: 1\n---\n- b\n---\n")
        #expect(documents.map(\.value) == [["a": 1], ["b"], .null])
        #expect(documents.map(\.line).prefix(2) == [2, 4])
        #expect(try YAMLDocument.stream(parsing: "# nothing\n").isEmpty)
        #expect(try JSONValue(yaml: "") == .null)
    }

    @Test(
        "Whatever kubectl and Helm read is read alike",
        arguments: [
            "\u{FEFF}a: 1\nb: 2", "\u{FEFF}---\r\na: 1\r\nb: 2\r\n", "---\n\u{FEFF}a: 1\nb: 2", "a: 0\nb: 2\na: 1",
            "a: 1\nb: 2\n---\n# nothing\n", "---\n---\na: 1\nb: 2\n...\n", "<<: {a: 1}\n<<: {b: 2}\n<<: []",
        ])
    func readsLikeKubectl(text: String) throws {
        #expect(try JSONValue(yaml: text, isStrict: false) == ["a": 1, "b": 2])
    }

    @Test("Text is decoded by its byte order mark")
    func decodesByByteOrderMark() {
        let units = Array("\u{FEFF}a: é🙂".utf16)
        let bigEndian = units.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
        let littleEndian = units.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        for bytes in [bigEndian, littleEndian, Array("\u{FEFF}a: é🙂".utf8)] { #expect(String(file: bytes) == "a: é🙂") }
        #expect(String(file: littleEndian + [0]) == nil && String(file: [0x61, 0xE9]) == nil)
    }

    @Test("Aliases are expanded, and merged if their key is <<")
    func expandsAliases() throws {
        let value = try JSONValue(
            yaml: """
                base: &base {cpu: 1, memory: 2}
                copy: *base
                list: [*base, &n 7, *n]
                merged:
                  <<: *base
                  cpu: 9
                both: {<<: [*base, {cpu: 5, disk: 3}]}
                text: 'a *base b'
                glob: a/*b
                block: |
                  rm *base
                """)
        #expect(value["copy"] == ["cpu": 1, "memory": 2])
        #expect(value["list"] == [["cpu": 1, "memory": 2], 7, 7])
        #expect(value["merged"] == ["cpu": 9, "memory": 2])
        #expect(value["both"] == ["cpu": 1, "memory": 2, "disk": 3])
        #expect(value["text"] == "a *base b")
        #expect(value["glob"] == "a/*b")
        #expect(value["block"] == "rm *base")
    }

    @Test(
        "Errors have a line and a column",
        arguments: [
            ("a: 1\nb: ]", 2, "did not find expected node content"), ("x: 0\na: 1\na: 2", 3, "duplicate field \"a\""),
            ("yes: 1\ntrue: 2", 2, "duplicate field \"true\""),
            ("a:\n\t- b", 2, "found character that cannot start any token"),
            ("a: *nope", 1, "alias \"nope\" does not refer to an earlier anchor"),
            ("a: &a [*a]", 1, "does not refer to an earlier anchor"),
            ("a: .inf", 1, ".inf is not a number that JSON can represent"),
            ("a: !!binary a", 1, "is not a valid binary"), ("a: !!int x", 1, "\"x\" is not a valid int"),
            ("~: 1", 1, "a key must be a string"), ("? [a]\n: b", 1, "a key must be a scalar"),
            ("a: 1\n---\nb: 1", 3, "expected one document"), ("<<: 3", 1, "`<<` merges a mapping"),
            ("a: b\u{1}", 1, "control characters are not allowed"),
        ])
    func errorsHavePositions(text: String, line: Int, message: String) {
        do throws(YAMLError) {
            _ = try JSONValue(yaml: text)
            Issue.record("\(text) was accepted")
        } catch {
            #expect(error.line == line, "\(error)")
            #expect(error.message.contains(message), "\(error)")
            #expect(error.column >= 1)
        }
    }

    /// Returns ten levels of ten aliases each, which are ten thousand million values in a few hundred bytes.
    private static func bomb(level: (Int) -> String) -> String {
        "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n" + (1...9).map(level).joined(separator: "\n")
    }

    @Test("Aliases that expand exponentially are refused at once, in values and in keys")
    func rejectsAliasBombs() {
        let values = Self.bomb {
            "a\($0): &a\($0) [\(Array(repeating: "*a\($0 - 1)", count: 10).joined(separator: ", "))]"
        }
        let keys = values + "\n? *a9\n: x\n? {*a9 : 1}\n: y\n"
        for text in [values, keys] {
            #expect(throws: YAMLError.self) { try JSONValue(yaml: text) }
        }
    }

    @Test("Keys that contain keys are refused at once", .timeLimit(.minutes(1)))
    func rejectsNestedKeys() {
        let levels = 900
        let content = "[" + String(repeating: "a, ", count: 300_000) + "a]"
        let text = String(repeating: "{? ", count: levels) + content + String(repeating: "}", count: levels)
        #expect(throws: YAMLError("a key must be a scalar", line: 1, column: 4)) { try JSONValue(yaml: text) }
    }

    @Test("Many %TAG directives are refused at once", .timeLimit(.minutes(1)))
    func limitsTagDirectives() {
        func text(_ count: Int) -> String { (0..<count).map { "%TAG !a\($0)! x\n" }.joined() + "--- text\n" }
        #expect(throws: Never.self) { try JSONValue(yaml: text(100)) }
        #expect(throws: YAMLError("more than 100 %TAG directives", line: 1, column: 1)) {
            try JSONValue(yaml: text(150_000))
        }
    }

    @Test("Small values are refused if aliases, keys or documents multiply them beyond the limits")
    func limitsExpandedSize() {
        let long = String(repeating: "x", count: 1000)
        let aliases = Array(repeating: "*a", count: 20).joined(separator: ", ")
        let limits = YAMLLimits(bytes: 10_000, values: 100)
        for text in [
            "a: &a \(long)\nb: [\(aliases)]", "a: &a {\(long): 1}\nb: [\(aliases)]",
            Array(repeating: "a: &a \(long)\nb: [*a, *a]", count: 4).joined(separator: "\n---\n"),
            Array(repeating: "a: &a [1, 2, 3]\nb: [*a, *a, *a, *a]", count: 10).joined(separator: "\n---\n"),
        ] {
            #expect(throws: YAMLError.self) { try YAMLDocument.stream(parsing: text, limits: limits) }
        }
        #expect(throws: Never.self) { try JSONValue(yaml: "a: &a \(long)\nb: [*a, *a]", limits: limits) }
    }

    @Test("The length, the number of values and the depth are limited")
    func enforcesLimits() {
        let limits = YAMLLimits(bytes: 100, values: 5, depth: 3)
        for text in [String(repeating: "a", count: 101), "[1, 2, 3, 4, 5]", "[[[[1]]]]"] {
            #expect(throws: YAMLError.self) { try JSONValue(yaml: text, limits: limits) }
        }
        #expect(throws: Never.self) { try JSONValue(yaml: "[1, 2, 3, 4]", limits: limits) }
        let deep = String(repeating: "[", count: 900) + String(repeating: "]", count: 900)
        #expect(throws: YAMLError.self) { try JSONValue(yaml: deep) }
    }

    @Test("The caller can change the text of plain scalars, and of no others")
    func transformsOnlyPlainScalars() throws {
        let documents = try YAMLDocument.stream(parsing: "a: x\nb: 'x'") { $0 == "x" ? "12" : $0 }
        #expect(documents.first?.value == ["a": 12, "b": "x"])
    }
}

@Suite("Writing YAML")
struct YAMLWritingTests {
    @Test("The format is that of kubectl: block style, sorted keys, and lists at the level of their key")
    func writesKubectlFormat() {
        let value: JSONValue = [
            "spec": [
                "ports": [["name": "http", "port": 80], ["name": "https"]], "empty": [], "none": [:], "on": true,
            ],
            "kind": "Service", "text": "two\nlines\n",
        ]
        #expect(
            value.yamlText == """
                kind: Service
                spec:
                  empty: []
                  none: {}
                  "on": true
                  ports:
                  - name: http
                    port: 80
                  - name: https
                text: |
                  two
                  lines

                """)
    }

    @Test(
        "Values survive a round trip",
        arguments: [
            .null, true, 12, 1.5, .double(1000), .double(1e21), "plain", "", "yes", "0644", "1.5", "~", "- x", "a: b",
            "a #b", " lead", "trail ",
            "#x", "*a", "&a", "!t", "%d", "@x", "`x", "{a}", "[b]", "it's", "\"q\"", "a\\b", "tab\there", "\u{1}",
            "ünï", "😀",
            "\u{85}", "\u{2028}", "a\u{202E}b", "x\u{FEFF}", "line\n", "two\nlines", "\nfirst empty",
            "  indented\nsecond", "end\n\n",
            "a\n\nb\n",
            "a: \u{308}b", "a #\u{308}b",
            "cr\r\nlf", "<<", "---", "... x", "?", "key:", "|", ">", "=", "null", "08", "1_000", "12:30:45",
            "trailing space \nin a block", "a\n b\n", "tab\n\tline\n", "\ttab\nfirst\n",
            [[1, [2, [3]]], [[:], []], ["a": [["b": ["c": [1, 2]]]]]],
            [
                "yes": "no", "1": 1, "": "empty key", "a b": 1, "x: y": 2,
                "nested": ["text": "a\nb\n", "list": ["c\nd\n", ["e"]]],
            ],
        ] as [JSONValue])
    func roundTripsValues(value: JSONValue) throws {
        #expect(try JSONValue(yaml: value.yamlText) == value)
        let nested: JSONValue = ["outer": [["inner": value], value]]
        #expect(try JSONValue(yaml: nested.yamlText) == nested)
        #expect(try JSONValue(yaml: nested.yamlLine) == nested)
    }
}

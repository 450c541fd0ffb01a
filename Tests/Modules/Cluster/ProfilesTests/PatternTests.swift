import CorbelAPI
import Testing

@testable import Profiles

@Suite("Patterns of variables")
struct PatternTests {
    @Test(
        "A pattern matches as in RE2",
        arguments: [
            ("abc", "xabcx", true), ("^abc$", "xabc", false), ("^a.c$", "a\nc", false), ("a|b|", "", true),
            ("^(a|bc)+$", "abcbca", true),
            ("^(a|bc)+$", "abcb", false), ("^a*$", "", true), ("^a+?$", "aaa", true), ("^a{2,3}$", "aaaa", false),
            ("^a{2,}$", "aaaa", true),
            ("^a{2}$", "aa", true), ("a{x", "a{x", true), ("^[a-c_-]+$", "a-c_b", true), ("^[^a-c]$", "b", false),
            ("^[]a]+$", "]a]", true),
            (#"^\d{1,3}(\.\d{1,3}){3}$"#, "10.0.0.255", true), (#"^\w+@\w+\.[a-z]{2,}$"#, "a_1@b.de", true),
            (#"\S\s\S"#, "a b", true),
            (#"^[\d\s]+$"#, "1 2\t3", true), (#"\D"#, "123", false), ("(?i)^straße[A-F]$", "STRAßEf", true),
            ("(?:ab)?c", "c", true),
            (#"\Aab\z"#, "ab", true), (#"^\[\]\\$"#, #"[]\"#, true), ("^ü$", "ü", true), ("", "anything", true),
            ("()*", "", true),
        ])
    func matchesLikeRE2(pattern: String, text: String, expected: Bool) throws {
        var steps = 1000
        #expect(try Pattern(pattern).matches(text, steps: &steps) == expected)
    }

    @Test(
        "An invalid or unsupported pattern is rejected",
        arguments: [
            ("(", "missing )"), (")", "unexpected )"), ("[a", "missing ]"),
            ("*a", "a repetition has nothing to repeat"),
            ("a**", "a repetition must not follow another one"),
            ("a{3,2}", "the range of a repetition must be ascending, up to 1000"),
            ("a{1001}", "the range of a repetition must be ascending, up to 1000"),
            (#"\bx"#, #"\b is not supported"#), (#"(a)\1"#, #"\1 is not supported"#),
            ("[[:alpha:]]", "classes such as [:alpha:] are not supported; write [A-Za-z]"),
            ("(?=a)", "of the groups (?…), only (?:…) and a leading (?i) are supported"),
            ("[c-a]", "a range must be ascending"),
            (#"a\"#, #"a trailing \"#),
            ("(a{1000}){1000}", "the pattern is too large: repetitions multiply to more than 4000 steps"),
            (String(repeating: "(", count: 60), "groups nest deeper than 50"),
        ])
    func rejectsInvalidPattern(pattern: String, message: String) {
        #expect(throws: PatternError(message: message)) { try Pattern(pattern) }
    }

    @Test("Matching takes linear time where backtracking would never end", .timeLimit(.minutes(1)))
    func matchesInLinearTime() throws {
        let text = String(repeating: "a", count: 200) + "!"
        for pattern in ["^(a+)+$", "^(a|a)*$", "^(a*)*$", "^(a?){100}a{100}b$"] {
            var steps = 1_000_000
            #expect(try Pattern(pattern).matches(text, steps: &steps) == false)
        }
    }

    @Test("Matching stops when its steps are used up")
    func stopsAtStepLimit() throws {
        let pattern = try Pattern("(a?){500}b")
        var steps = 10_000
        #expect(pattern.matches("aab", steps: &steps) == true)
        #expect((1..<10_000).contains(steps))
        #expect(pattern.matches(String(repeating: "a", count: 100), steps: &steps) == nil)
        #expect(steps <= 0)
    }

    @Test("A value that takes too many steps is rejected")
    func rejectsSlowValue() {
        let variable = ProfileVariable(json: ["name": "v", "regex": "(a?){500}b"])
        let value = JSONValue.string(String(repeating: "a", count: 100))
        var steps = 10_000
        #expect(throws: VariableError.self) { try variable.checked(value, patternSteps: &steps).get() }
        #expect(steps <= 0)
    }

    @Test("Repetitions of nothing are compiled once", .timeLimit(.minutes(1)))
    func compilesEmptyRepetitionsOnce() throws {
        var steps = 1000
        #expect(try Pattern("^((((((){1000}){1000}){1000}){1000}){1000}a)$").matches("a", steps: &steps) == true)
    }
}

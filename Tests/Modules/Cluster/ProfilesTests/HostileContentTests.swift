import CorbelAPI
import Revisions
import Testing
import YAML

@testable import Profiles

@Suite("Small texts that would produce much", .timeLimit(.minutes(2)))
struct HostileContentTests {
    private static func nested(_ value: String, _ depth: Int) -> String {
        String(repeating: "[", count: depth) + value + String(repeating: "]", count: depth)
    }

    private func problems(_ values: [String]) -> [String] {
        StackFixture().with { $0.addOnValues = values.joined(separator: "\n") }.problems
    }

    @Test("Aliases do not escape the limit on depth")
    func boundsAliases() {
        let values = { (depth: Int) in ["a: &a " + Self.nested("1", depth), "b: " + Self.nested("*a", depth)] }
        #expect(problems(values(40)).isEmpty)
        #expect(problems(values(60)).contains { $0.contains("deeper than 100") })
    }

    @Test("References do not multiply the depth, in whichever order they are resolved", arguments: [1, -1])
    func boundsReferences(step: Int) {
        let values = (11..<70).map { "k\($0): " + Self.nested("{{ .corbel.pack.web.k\($0 + step) }}", 90) }
        #expect(problems(values + ["k10: 1", "k70: 1"]).contains { $0.contains("deeper than 100") })
    }

    @Test("The indentation that a macro adds to each line counts as inserted")
    func boundsIndentation() {
        let lines = "a: \"" + String(repeating: "\\n", count: 100_000) + "\""
        let values = [lines, "b: |", " x", " y {{ .corbel.pack.web.a | nindent 200 }}"]
        #expect(problems(values).contains { $0.contains("the macros insert more than") })
    }

    @Test("A layer that could not be read again is refused")
    func refusesUnreadableLayer() {
        let deep = (0..<230).reduce(JSONValue.null) { inner, _ in [inner] }
        let object: JSONValue = ["apiVersion": "v1", "kind": "X", "metadata": ["name": "x"], "spec": deep]
        let fixture = StackFixture.chart { _ in "" }.with {
            $0.respond = { _ in .objects([Unstructured(json: object)]) }
        }
        #expect(fixture.errors.map(\.reason) == [.revisionTooLarge])
    }

    @Test("Searches take linear time")
    func searchesInLinearTime() {
        let letters = String(repeating: "a", count: 200_000)
        #expect(MacroFunction.replacing(letters + "b", with: "-", in: letters + letters + "bc") == letters + "-c")
        #expect(MacroFunction.replacing("aba", with: "x", in: "aabababa") == "axbx")
        let flags = String(repeating: "\u{1F1E9}", count: 400_000)
        #expect(MacroFunction.trim([.string(" \(flags) ")]) == .string(flags))
        #expect(YAMLOutline(of: String(repeating: "{", count: 1_000_000)).entries.isEmpty)
        #expect(throws: PatternError.self) { try Pattern("(" + String(repeating: "()", count: 500) + "a){1000}") }
        #expect(throws: YAMLError.self) { try JSONValue(yaml: "%TAG !e! \(letters)\n--- [!e!a [], !e!a []]") }
    }
}

import CorbelAPI
import FuzzTargets
import Testing

@Suite("A short, fixed run of the parsers' fuzzers")
struct ParserTests {
    @Test("A list ends although each of its pages names another")
    func endsEndlessList() async throws {
        let target = try #require(FuzzTarget.all.first { $0.name == "kubernetes-client" })
        try await target.parse(Array(("200\n\n" + #"{"metadata":{"continue":"$"}}"#).utf8))
    }

    @Test("No mutation of a valid input makes a parser trap", arguments: FuzzTarget.all)
    func survivesMutations(target: FuzzTarget) async throws {
        let pieces = ["", "-", "0", "9223372036854775807", "[", "{", "\"", "\\", "\n", "\0", "\u{301}", "\u{10FFFF}"]
        var random = SeededGenerator(seed: 1)
        for sample in try target.samples() {
            try await target.parse(sample)
            for _ in 0..<300 {
                let piece = try #require(pieces.randomElement(using: &random))
                let start = Int.random(in: sample.indices, using: &random)
                let rest = sample.dropFirst(start + Int.random(in: 0...3, using: &random))
                try? await target.parse(Array(sample[..<start]) + Array(piece.utf8) + Array(rest))
            }
        }
    }
}

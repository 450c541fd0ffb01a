import Effects
import Testing

@Suite("Results of commands")
struct CommandResultTests {
    @Test("A long reason keeps its end, from the start of a word")
    func shortensReason() {
        let line = String(repeating: "unreachable ", count: 50) + "timeout"
        let result = CommandResult(.exited(1), errorOutput: Array("first\n\(line)\n".utf8))
        #expect(result.failureReason.hasPrefix("… unreachable ") && result.failureReason.hasSuffix(" timeout"))
        #expect(result.failureReason.count <= 400)
    }
}

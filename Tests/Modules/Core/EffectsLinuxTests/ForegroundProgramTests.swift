import Effects
import EffectsLinux
import Testing

@Suite("Programs in the foreground", .timeLimit(.minutes(1)))
struct ForegroundProgramTests {
    @Test(
        "The exit code is that of a shell",
        arguments: [("exit $CODE", 3), ("kill -TERM $$", 143)] as [(String, Int32)])
    func returnsShellExitCode(script: String, code: Int32) async throws {
        #expect(try await ForegroundProgram.run(["sh", "-c", script], setting: ["CODE": "3"]) == code)
    }

    @Test("A program that does not exist is reported")
    func failsForMissingProgram() async {
        let error = await #expect(throws: EffectError.self) {
            try await ForegroundProgram.run(["no-such-program"], setting: [:])
        }
        #expect(error?.code == .notFound)
    }
}

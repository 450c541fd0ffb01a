public import Effects

extension CommandRunner {
    /// Runs a program, and returns its output. Throws `ioError`, with the program's last message, if it fails.
    @discardableResult
    public func output(
        of program: String, _ arguments: [String], input: [UInt8] = [], timeout: Duration = .seconds(600)
    ) async throws -> [UInt8] {
        let result = try await run(Command(program, arguments, input: input, timeout: timeout))
        guard result.isSuccess else { throw EffectError(.ioError, "\(program) failed: \(result.failureReason)") }
        return result.output
    }
}

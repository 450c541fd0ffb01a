import Accounts
import CorbelAPI
import Reports

// Passwords are never arguments, which other users of the machine can see.
extension CommandContext {
    /// Prompts for passwords. Without a terminal, reads one from each line of standard input.
    ///
    /// - Parameter extraLines: How many more lines standard input may have.
    func readPasswords(_ prompts: [String], extraLines: Int = 0) async throws -> [String] {
        guard terminal.isInteractive else {
            let input = String(repairing: try await terminal.readInput(limit: 1 << 14))
            let lines = input.split(whereSeparator: Self.isLineEnd).map(String.init)
            guard (0...extraLines).contains(lines.count - prompts.count) else {
                throw UserFacingError(
                    "standard input must have a line for each of: \(prompts.joined(separator: ", ").lowercased())",
                    hint: "run the command in a terminal to be prompted")
            }
            return lines
        }
        var passwords: [String] = []
        for prompt in prompts {
            let line = try await terminal.readSecret(after: prompt + ": ")
            passwords.append(String(line.prefix { !Self.isLineEnd($0) }))
        }
        return passwords
    }

    /// Reads a new password, which the user of a terminal types twice, after the current one if that is needed.
    func readNewPassword(withCurrent: Bool = false) async throws -> (current: String?, new: String) {
        let repetition = terminal.isInteractive ? ["Repeat it"] : []
        var passwords = try await readPasswords(
            (withCurrent ? ["Current password"] : []) + ["New password"] + repetition)
        let current = withCurrent ? passwords.removeFirst() : nil
        guard passwords.first == passwords.last else { throw UserFacingError("the two passwords differ") }
        if let problem = AccountAPI.problem(ofPassword: passwords[0]) {
            throw UserFacingError("the password \(problem.detail)")
        }
        return (current, passwords[0])
    }

    private static func isLineEnd(_ character: Character) -> Bool { character == "\n" || character == "\r\n" }
}

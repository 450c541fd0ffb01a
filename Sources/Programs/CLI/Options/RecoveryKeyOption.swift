import ArgumentParser
import CorbelAPI
import Effects
import PKI
import Reports

/// The option that names the file with a hub's recovery key.
struct RecoveryKeyOption: ParsableArguments {
    @Option(
        name: .customLong("recovery-key"),
        help: ArgumentHelp(
            "The file with the key that encrypts the hub's Secrets and backups, or - for standard input. "
                + "(default: pki/recovery.key in the data directory)", valueName: "file"),
        completion: .file())
    var file: String?

    /// Returns `nil` without the option.
    func read(in context: CommandContext) async throws -> RecoveryKey? {
        guard let file else { return nil }
        // An error about the file would repeat the key.
        guard AgeIdentity(file) == nil else {
            throw UserFacingError("--recovery-key: takes the name of a file, not the key itself")
        }
        let bytes =
            file == "-"
            ? try await context.terminal.readInput(limit: 4096)
            : try await context.files.read(context.absolute(file), limit: 4096)
        let words = String(repairing: bytes).split(whereSeparator: \.isWhitespace)
        let count = Set(words.compactMap { AgeIdentity(String($0))?.secretText }).count
        guard count <= 1 else {
            throw UserFacingError(
                "--recovery-key: \(file) has \(count) keys", hint: "name a file with only this hub's key")
        }
        return try RecoveryKey(parsing: bytes, from: "--recovery-key")
    }
}

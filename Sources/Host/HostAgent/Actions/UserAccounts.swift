import CorbelAPI
import Effects
import HostStateMachine

/// The host's users and their SSH keys, managed through programs that every Linux has.
struct UserAccounts: Sendable {
    let effects: HostEffects

    func ensure(_ user: UserAccount) async throws {
        let known = try await succeeds(["id", "-u", user.name])
        if !known { try await run(["useradd"] + options(of: user) + [user.name]) }
        if !user.groups.isEmpty { try await run(["usermod", "-aG", user.groups.joined(separator: ","), user.name]) }
        // Pass the hash through standard input: every user can read the arguments of a process.
        if let hash = user.passwordHash { try await run(["chpasswd", "-e"], input: "\(user.name):\(hash)\n") }
        if user.locksPassword { try await run(["passwd", "-l", user.name]) }
        if !user.authorizedKeys.isEmpty { try await authorize(user.authorizedKeys, for: user.name) }
    }

    private func options(of user: UserAccount) -> [String] {
        var options = user.createsHome ? ["-m"] : ["-M"]
        if let group = user.primaryGroup { options += ["-g", group] }
        if let shell = user.shell { options += ["-s", shell] }
        if let home = user.homeDirectory { options += ["-d", home] }
        if let comment = user.gecos { options += ["-c", comment] }
        if let uid = user.uid { options += ["-u", String(uid)] }
        return options + (user.isSystem ? ["-r"] : [])
    }

    /// Adds the missing keys to a user's `authorized_keys`.
    func authorize(_ keys: [String], for user: String) async throws {
        let home = try await home(of: user)
        if try await !effects.files.exists(home) {
            // A user created without a home needs one for the keys.
            try await effects.files.makeDirectory(home.parentDirectory, mode: 0o755)
            try await effects.files.makeDirectory(home, mode: 0o700)
            try await run(["chown", "\(user):", home])
        }
        // Run as the user: root would follow symbolic links in the user's home to any file.
        let lines = keys.flatMap { $0.split(separator: "\n") }.map { $0 + "\n" }
        try await run(
            ["runuser", "-u", user, "--", "sh", "-c", Self.addKeysScript, "sh", home], input: lines.joined())
    }

    /// The shell script that adds the lines of its input to the `authorized_keys` of the home in `$1`, unless they are
    /// there.
    static let addKeysScript = """
        umask 077 && mkdir -p "$1/.ssh" && cd "$1/.ssh" && touch authorized_keys || exit
        [ -z "$(tail -c 1 authorized_keys)" ] || echo >> authorized_keys
        while IFS= read -r key; do
            grep -qxF -e "$key" authorized_keys || printf '%s\\n' "$key" >> authorized_keys || exit
        done
        sync authorized_keys
        """

    /// Returns the sixth field of the user's line; see passwd(5).
    private func home(of user: String) async throws -> String {
        let line = String(decoding: try await run(["getent", "passwd", user]), as: UTF8.self)
        let fields = line.split(separator: ":", omittingEmptySubsequences: false)
        guard fields.count > 5, fields[5].hasPrefix("/") else {
            throw HostFailure(.invalid, "the user \(user) has no home directory for SSH keys")
        }
        return String(fields[5])
    }

    private func succeeds(_ words: [String]) async throws -> Bool {
        try await effects.commands.run(Command(words[0], Array(words.dropFirst()))).isSuccess
    }

    @discardableResult
    private func run(_ words: [String], input: String = "") async throws -> [UInt8] {
        let result = try await effects.commands.run(
            Command(words[0], Array(words.dropFirst()), input: Array(input.utf8)))
        guard result.isSuccess else {
            throw HostFailure(.commandFailed, "\(words[0]) ended with \(result.termination): \(result.failureReason)")
        }
        return result.output
    }
}

import CloudConfig
import CorbelAPI
import Digests
public import Effects

/// The users of a Linux system, through `getent`, `id`, and `unix_chkpwd` of Linux-PAM. It needs root.
public struct SystemAccounts: Sendable {
    static let administratorGroups: Set<Substring> = HostUserData.administratorGroups
    /// In bytes. `unix_chkpwd` ignores the rest of a longer password.
    private static let passwordLength = 1...511

    private let commands: any CommandRunner
    private let time: any TimeSource

    public init(commands: any CommandRunner, time: any TimeSource) {
        self.commands = commands
        self.time = time
    }

    /// See ``LocalHost/account(named:)``.
    public func account(named name: String) async throws -> LocalAccount? {
        guard name.wholeMatch(of: /[A-Za-z_][-A-Za-z0-9_.]{0,31}/) != nil else { return nil }
        // Without arguments, so that a password that was typed as the name is in no argument list.
        let entries = try await output(of: Command("getent", ["shadow"])).split(separator: "\n")
        guard let entry = entries.first(where: { $0.hasPrefix(name + ":") }),
            let hash = Self.usableHash(in: entry, today: Int(time.now.microseconds / 86_400_000_000))
        else { return nil }
        let groups = try await output(of: Command("id", ["-Gn", name])).split(whereSeparator: \.isWhitespace)
        return LocalAccount(
            name: name, isAdministrator: name == "root" || !Self.administratorGroups.isDisjoint(with: groups),
            passwordID: SHA256Digest.hexadecimal(of: Array(hash.utf8)))
    }

    /// Returns whether this is the user's password.
    public func verify(password: String, of account: LocalAccount) async throws -> Bool {
        let bytes = Array(password.utf8)
        guard Self.passwordLength.contains(bytes.count), !bytes.contains(0) else { return false }
        return try await commands.run(Command("unix_chkpwd", [account.name, "nonull"], input: bytes + [0])).isSuccess
    }

    /// Returns the hash in a line of shadow(5), unless the password is empty, locked or expired, or the account is.
    private static func usableHash(in entry: Substring, today: Int) -> Substring? {
        let fields = entry.split(separator: ":", omittingEmptySubsequences: false)
        guard fields.count >= 8, fields[1].hasPrefix("$") else { return nil }
        let (changed, maximumAge, expiry) = (UInt32(fields[2]), UInt32(fields[4]), UInt32(fields[7]))
        if let expiry, today >= Int(expiry) { return nil }
        if let changed, let maximumAge, today > Int(changed) + Int(maximumAge) { return nil }
        return changed == 0 ? nil : fields[1]
    }

    private func output(of command: Command) async throws -> String {
        String(repairing: try await commands.run(command).output)
    }
}

import CorbelAPI
import Effects
public import PKI

extension DataDirectory {
    var recoveryKeyPath: String { "\(path)/\(RecoveryKey.path)" }
    private var recoveryIDPath: String { path + "/pki/recovery.id" }

    /// Returns the key that the user has given, or else the one in the directory.
    ///
    /// - Throws: `invalid` if there is none, or if the hub has used another one.
    public func recoveryKey() async throws -> RecoveryKey {
        guard let key = try await findRecoveryKey() else {
            throw StatusError(
                .invalid,
                "\(recoveryKeyPath) is missing: copy the hub's recovery key there, or pass it with --recovery-key")
        }
        guard try await files.exists(recoveryIDPath) else { return key }
        let used = String(repairing: try await files.read(recoveryIDPath, limit: 64))
        guard used == key.id else {
            throw StatusError(
                .invalid, "\(path) needs the recovery key \(used), not \(key.id): pass it with --recovery-key")
        }
        return key
    }

    func findRecoveryKey() async throws -> RecoveryKey? {
        guard givenRecoveryKey == nil, try await files.exists(recoveryKeyPath) else { return givenRecoveryKey }
        return try RecoveryKey(parsing: try await files.read(recoveryKeyPath, limit: 4096), from: recoveryKeyPath)
    }

    /// Returns the recovery key, which is created only for a hub that has never used one.
    public func ensureRecoveryKey() async throws -> RecoveryKey {
        if try await findRecoveryKey() == nil, try await !files.exists(recoveryIDPath) { try await save(RecoveryKey()) }
        return try await recoveryKey()
    }

    func save(_ key: RecoveryKey) async throws {
        try await files.writeDurably(recoveryKeyPath, Array(key.text.utf8), mode: 0o600)
    }

    /// Binds the directory to a key. With another one, the hub would make backups that the saved key does not open.
    public func recordUse(of key: RecoveryKey) async throws {
        guard try await !files.exists(recoveryIDPath) else { return }
        try await files.writeDurably(recoveryIDPath, Array(key.id.utf8), mode: 0o644)
    }
}

import CorbelAPI
public import PKI
public import ResourceStore

/// Encrypts Secrets and the hub's private records on their way into another store. Their names stay readable.
public struct EncryptedStore: ResourceStore {
    private static let prefixes: [StoreKey] = ["/default/core/secrets/", "/."]
    /// The record and the version are read before the key is known, and the record encrypts its own secrets. The index
    /// has what the registry's files have.
    private static let exceptions: [StoreKey] = [HubRecord.key, DataVersion.key, "/.registry/"]

    let base: any ResourceStore
    public let recoveryKey: RecoveryKey

    /// - Throws: `invalid` if the store was written with another key.
    public init(_ base: any ResourceStore, key: RecoveryKey) async throws {
        for prefix in Self.prefixes {
            let sample = try await base.list(prefix, at: nil, limit: 3, after: nil).entries.filter {
                $0.key != DataVersion.key
            }
            guard !sample.isEmpty, sample.allSatisfy({ key.values.isForeign($0.value) }) else { continue }
            throw StatusError(
                .invalid, "the store is not encrypted with \(key): pass the hub's own key with --recovery-key")
        }
        self.base = base
        recoveryKey = key
    }

    private static func isSecret(_ key: StoreKey) -> Bool {
        prefixes.contains(where: key.hasPrefix) && !exceptions.contains(where: key.hasPrefix)
    }

    /// A damaged value stays as it is, so that its reader treats it like any other that it cannot parse.
    private func decrypted(_ entry: StoreEntry) -> StoreEntry {
        guard Self.isSecret(entry.key), let value = recoveryKey.values.decrypt(entry.value, named: entry.key.text)
        else {
            return entry
        }
        return StoreEntry(entry.key, value, entry.revision)
    }

    private func decrypted(_ outcome: StoreOutcome) -> StoreOutcome {
        if case .mismatch(let current?) = outcome { .mismatch(current: decrypted(current)) } else { outcome }
    }

    public func get(_ key: StoreKey) async throws -> StoreEntry? { try await base.get(key).map(decrypted) }

    public func list(
        _ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?
    ) async throws -> StorePage {
        var page = try await base.list(prefix, at: revision, limit: limit, after: key)
        page.entries = page.entries.map(decrypted)
        return page
    }

    public func put(_ key: StoreKey, _ value: [UInt8], expecting: StoreExpectation) async throws -> StoreOutcome {
        let stored = Self.isSecret(key) ? try recoveryKey.values.encrypt(value, named: key.text) : value
        return decrypted(try await base.put(key, stored, expecting: expecting))
    }

    public func delete(_ key: StoreKey, expecting revision: StoreRevision) async throws -> StoreOutcome {
        decrypted(try await base.delete(key, expecting: revision))
    }

    public func watch(_ prefix: StoreKey, after revision: StoreRevision?) async throws -> StoreWatch {
        try await base.watch(prefix, after: revision).mapEntries { decrypted($0) }
    }

    public func freshness(of prefix: StoreKey, since revision: StoreRevision?) async throws -> StoreFreshness {
        try await base.freshness(of: prefix, since: revision)
    }

    public func count(_ prefix: StoreKey) async throws -> Int { try await base.count(prefix) }
    public func compact(_ revision: StoreRevision) async throws { try await base.compact(revision) }
    public func currentRevision() async throws -> StoreRevision { try await base.currentRevision() }
    public func checkReadiness() async throws { try await base.checkReadiness() }
}

import CorbelAPI
import Effects
import PKI

/// The keys that all hubs of a store share.
extension DataDirectory {
    /// Returns the existing keys.
    func keys() async throws -> HubKeys {
        var found: [String: [UInt8]] = [:]
        for name in HubKeys.names where try await files.exists("\(path)/pki/\(name)") {
            found[name] = try await files.read("\(path)/pki/\(name)", limit: 64 << 10)
        }
        return HubKeys(files: found)
    }

    /// Returns the existing keys, and new ones for those that are missing, encrypted for a shared store. The new ones
    /// are not written yet.
    ///
    /// - Throws: `invalid` if a hub has served from the directory, and a CA or the revision key is missing.
    func completeKeys() async throws -> HubKeys {
        var keys = try await keys()
        if keys.files["ca.key"] == nil || keys.files["ca.pem"] == nil {
            guard try await !hasServed() else { throw missingCA("ca") }
            keys = try keys.with(newCA(Self.caName), as: "ca")
        }
        if keys.files["hosts.key"] == nil || keys.files["hosts.pem"] == nil {
            try await requireNoHostCA(in: keys)
            keys = try keys.with(newCA(Self.hostCAName), as: "hosts")
        }
        if keys.files["revisions.key"] == nil, try await hasServed() { throw missingRevisionKey }
        try keys.complete()
        return try keys.encrypted(with: try await ensureRecoveryKey())
    }

    /// Throws if the host CA is partly missing, so that it is not replaced by a new one. If both files are missing, the
    /// directory predates the host CA.
    func requireNoHostCA(in keys: HubKeys) async throws {
        guard keys.files.keys.contains(where: { $0.hasPrefix("hosts.") }), try await hasServed() else { return }
        throw missingCA("hosts")
    }

    /// Writes the shared keys of `store` that the directory lacks.
    ///
    /// - Throws: `conflict`, before anything is written, if a key in the directory differs from the shared one.
    func adopt(_ encrypted: HubKeys, of store: String) async throws {
        let keys = try encrypted.decrypted(with: try await recoveryKey(), of: store)
        let present = try await self.keys()
        for name in HubKeys.names where !HubKeys.rotated.contains(name) {
            // A key that only the directory has is no conflict: `SharedStore.join` adds it to the store.
            guard let own = present.files[name], let shared = keys.files[name], own != shared else { continue }
            throw StatusError(
                .conflict,
                "\(path)/pki/\(name) belongs to a different hub than \(store): specify another --data-dir, or "
                    + "move \(path)/pki out of it")
        }
        for name in HubKeys.names where present.files[name] == nil {
            guard let bytes = keys.files[name] else { continue }
            try await write(bytes, toKey: name)
        }
    }

    /// Writes the keys that differ from those in the directory.
    func replace(with keys: HubKeys) async throws {
        let present = keys.files.isEmpty ? keys : try await self.keys()
        for (name, bytes) in keys.files where present.files[name] != bytes { try await write(bytes, toKey: name) }
    }

    private func write(_ bytes: [UInt8], toKey name: String) async throws {
        try await files.writeDurably("\(path)/pki/\(name)", bytes, mode: name.hasSuffix(".key") ? 0o600 : 0o644)
    }
}

import CorbelAPI
import Effects
import PKI

/// The keys that several hubs have in common.
extension DataDirectory {
    /// Returns the existing keys.
    func keys() async throws -> HubKeys {
        var found: [String: [UInt8]] = [:]
        for name in HubKeys.names where try await files.exists("\(path)/pki/\(name)") {
            found[name] = try await files.read("\(path)/pki/\(name)", limit: 64 << 10)
        }
        return HubKeys(files: found)
    }

    /// Returns the existing keys, and new ones for those that are missing. The new ones are not written yet.
    ///
    /// - Throws: `invalid` if an authority that hosts or sites trust is lost, or the key that signs revisions.
    func completeKeys() async throws -> HubKeys {
        var keys = try await keys()
        if keys.files["ca.key"] == nil || keys.files["ca.pem"] == nil {
            guard try await !hasServed() else { throw missingAuthority("ca") }
            keys = try keys.with(newAuthority(Self.authorityName), as: "ca")
        }
        if keys.files["hosts.key"] == nil || keys.files["hosts.pem"] == nil {
            try await requireNoHostAuthority(in: keys)
            keys = try keys.with(newAuthority(Self.hostAuthorityName), as: "hosts")
        }
        if keys.files["revisions.key"] == nil, try await hasServed() { throw missingRevisionKey }
        try keys.complete()
        return keys
    }

    /// Throws if the authority of the hosts is lost, so that no other one takes its place. A hub of an older version
    /// never had it, and has neither of its files.
    func requireNoHostAuthority(in keys: HubKeys) async throws {
        guard keys.files.keys.contains(where: { $0.hasPrefix("hosts.") }), try await hasServed() else { return }
        throw missingAuthority("hosts")
    }

    /// Adds the keys of a store to the directory.
    ///
    /// - Throws: `conflict` if the directory has other keys. Nothing is written then.
    func adopt(_ keys: HubKeys, of store: String) async throws {
        let present = try await self.keys()
        for name in HubKeys.names {
            // A key that the store does not have yet becomes the one of all its hubs.
            guard let own = present.files[name], let shared = keys.files[name], own != shared else { continue }
            throw StatusError(
                .conflict,
                "\(path)/pki/\(name) belongs to a different hub than \(store): specify another --data-dir, or "
                    + "move \(path)/pki out of it")
        }
        for name in HubKeys.names where present.files[name] == nil {
            guard let bytes = keys.files[name] else { continue }
            let mode: UInt16 = name.hasSuffix(".key") ? 0o600 : 0o644
            try await files.writeDurably("\(path)/pki/\(name)", bytes, mode: mode)
        }
    }
}

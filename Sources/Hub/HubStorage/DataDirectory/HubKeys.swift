import CorbelAPI
import PKI

/// The keys that all hubs of a store share: the hub CA, the host CA, and the keys that sign revisions and bearer
/// tokens. `description` lists only their file names.
public struct HubKeys: Sendable, Hashable, CustomStringConvertible {
    /// The files in `pki/`, in write order. Each private key comes first, so that an interrupted start never leaves a
    /// certificate or a public key without it.
    static let names = ["ca", "hosts", "revisions", "tokens"].flatMap { ["\($0).key", "\($0).pem"] }

    /// Those that a ``KeyRotationRecord`` replaces.
    static let rotated = names.filter { !$0.hasPrefix("hosts.") }

    /// The content of the files, by name.
    private(set) var files: [String: [UInt8]]

    init(files: [String: [UInt8]]) { self.files = files }

    init(json: JSONValue) { files = (json.stringMap ?? [:]).mapValues { Array($0.utf8) } }

    var json: JSONValue { JSONValue(files.mapValues { String(repairing: $0) }) }

    /// The certificate of the host CA, which never changes and so identifies a hub.
    var identity: [UInt8]? { files["hosts.pem"] }

    var isComplete: Bool { Self.names.allSatisfy { files[$0] != nil } }

    /// Only ``identity``, for the record of a store whose keys are in a data directory.
    var identityOnly: HubKeys { HubKeys(files: files.filter { $0.key == "hosts.pem" }) }

    func with(_ ca: CertificateAuthority, as name: String) throws -> HubKeys {
        var keys = self
        keys.files["\(name).pem"] = ca.certificate.bytes
        keys.files["\(name).key"] = try ca.privateKey.bytes
        return keys
    }

    /// Returns these keys with others added, which take precedence.
    func adding(_ others: HubKeys) -> HubKeys {
        HubKeys(files: files.merging(others.files) { _, other in other })
    }

    /// Returns the keys as a shared store has them: the private ones encrypted, in base64.
    func encrypted(with key: RecoveryKey) throws -> HubKeys {
        try mapPrivateKeys { Array(Base64.encode(try key.values.encrypt($1, named: $0)).utf8) }
    }

    /// - Throws: `conflict` if the hubs of `store` use another recovery key.
    func decrypted(with key: RecoveryKey, of store: String) throws -> HubKeys {
        try mapPrivateKeys { name, text in
            if let plain = key.values.decrypt(Base64.decode(String(repairing: text)) ?? [], named: name) {
                return plain
            }
            throw StatusError(
                .conflict, "\(key) belongs to a different hub than \(store): pass that hub's key with --recovery-key")
        }
    }

    private func mapPrivateKeys(_ change: (String, [UInt8]) throws -> [UInt8]) rethrows -> HubKeys {
        var keys = self
        for name in Self.names where name.hasSuffix(".key") {
            keys.files[name] = try files[name].map { try change(name, $0) }
        }
        return keys
    }

    /// Creates the missing signing keys.
    mutating func complete() throws {
        for name in ["revisions", "tokens"] where files["\(name).key"] == nil {
            let signer = Signer()
            files["\(name).key"] = try signer.pem.bytes
            files["\(name).pem"] = try signer.verifier.pem.bytes
        }
    }

    public var description: String { "keys of a hub: \(files.keys.sorted().joined(separator: ", "))" }
}

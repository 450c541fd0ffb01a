import CorbelAPI
import Distributions
import Effects
import HostStorage
import HubSync
import PKI

/// Encrypts the Secrets of the reserved namespace, so that the permission to read Secrets does not reveal them.
///
/// The keys derive from those with which the API servers encrypt at rest. These are on the disks of all control-plane
/// hosts and in every snapshot, and a CA rotation replaces them and writes all Secrets again.
struct SecretEncryption: ObjectMapping {
    /// Returns the ciphers. The first encrypts.
    let ciphers: @Sendable () async throws -> [ValueCipher]

    func stored(_ object: Unstructured) async throws -> Unstructured {
        guard Self.covers(object) else { return object }
        guard let cipher = try await ciphers().first else { throw Self.missingKey }
        var stored = object
        for path in Self.paths(in: object) {
            let text = object.json[path: path]?.stringValue ?? ""
            let value = path[0] == "data" ? Base64.decode(text) ?? [] : Array(text.utf8)
            let encrypted = try cipher.encrypt(value, named: Self.name(of: path, in: object))
            stored.json[path: path] = .string(Base64.encode(encrypted))
        }
        return stored
    }

    /// An entry that does not decrypt counts as missing, so its writer replaces it, and nobody else can supply one.
    func loaded(_ object: Unstructured) async throws -> Unstructured {
        guard Self.covers(object) else { return object }
        let ciphers = try await ciphers()
        guard !ciphers.isEmpty else { throw Self.missingKey }
        var loaded = object
        for path in Self.paths(in: object) {
            let bytes = object.json[path: path]?.stringValue.flatMap(Base64.decode) ?? []
            let value = ciphers.compactMap { $0.decrypt(bytes, named: Self.name(of: path, in: object)) }.first
            loaded.json[path: path] = value.map {
                .string(path[0] == "data" ? Base64.encode($0) : String(repairing: $0))
            }
        }
        return loaded
    }

    private static let missingKey = StatusError(.serviceUnavailable, "cannot read a key in \(Hardening.encryptionFile)")

    private static func covers(_ object: Unstructured) -> Bool {
        object.namespace == ReservedNamespace.name && object.hasKind(Secret.groupKind)
    }

    /// Includes the annotations, where `kubectl apply` and other tools keep a copy of the data.
    private static func paths(in secret: Unstructured) -> [[String]] {
        Secret(secret).encodedData.keys.map { ["data", $0] }
            + secret.annotations.keys.map { ["metadata", "annotations", $0] }
    }

    private static func name(of path: [String], in secret: Unstructured) -> String {
        ([secret.name] + path).joined(separator: "/")
    }
}

extension SecretEncryption {
    /// Uses the keys that a control-plane host has at the time of each request.
    init(files: any FileStore) {
        self.init {
            let directory = try await files.installedDistribution().joinMaterial.directory
            let bytes = try? await files.read("\(directory)/\(Hardening.encryptionFile)", limit: 64 << 10)
            return Hardening.encryptionKeys(in: (try? JSONValue(parsing: bytes ?? [])) ?? [:])
                .compactMap { $0["secret"]?.stringValue.flatMap(Base64.decode) }.map(ValueCipher.init(secret:))
        }
    }
}

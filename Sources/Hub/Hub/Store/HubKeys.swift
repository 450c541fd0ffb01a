import CorbelAPI
import PKI

/// The keys that all hubs of one store share, and that hosts and clients know them by: the authority, that of the
/// hosts, and the keys that sign revisions and bearer tokens. The description contains only their names.
struct HubKeys: Sendable, Hashable, CustomStringConvertible {
    /// The files below `pki/`, each private key before its certificate or public key, so that an interrupted start
    /// never leaves one of those without its private key.
    static let names = ["ca", "hosts", "revisions", "tokens"].flatMap { ["\($0).key", "\($0).pem"] }

    /// The content of the files, by name.
    private(set) var files: [String: [UInt8]]

    init(files: [String: [UInt8]]) { self.files = files }

    init(json: JSONValue) { files = (json.stringMap ?? [:]).mapValues { Array($0.utf8) } }

    var json: JSONValue { JSONValue(files.mapValues { String(decoding: $0, as: UTF8.self) }) }

    /// The certificate of the authority. Hosts cannot tell two hubs with the same one apart.
    var authority: [UInt8]? { files["ca.pem"] }

    var isComplete: Bool { Self.names.allSatisfy { files[$0] != nil } }

    /// The public part, for a store whose keys are elsewhere.
    var known: HubKeys { HubKeys(files: files.filter { $0.key == "ca.pem" }) }

    func with(_ authority: CertificateAuthority, as name: String) throws -> HubKeys {
        var keys = self
        keys.files["\(name).pem"] = authority.certificate.bytes
        keys.files["\(name).key"] = try authority.privateKey.bytes
        return keys
    }

    /// Returns these keys with others added, which take precedence.
    func adding(_ others: HubKeys) -> HubKeys {
        HubKeys(files: files.merging(others.files) { _, other in other })
    }

    /// Creates the missing signing keys.
    mutating func complete() throws {
        for name in ["revisions", "tokens"] where files["\(name).key"] == nil {
            let signer = Signer()
            files["\(name).key"] = try signer.pem.bytes
            files["\(name).pem"] = try signer.verifier.pem.bytes
        }
    }

    var description: String { "keys of a hub: \(files.keys.sorted().joined(separator: ", "))" }
}

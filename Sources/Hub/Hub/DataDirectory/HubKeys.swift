import CorbelAPI
import PKI

/// The keys that all hubs of a store share: the hub CA, the host CA, and the keys that sign revisions and bearer
/// tokens. `description` lists only their file names.
struct HubKeys: Sendable, Hashable, CustomStringConvertible {
    /// The files in `pki/`, in write order. Each private key comes first, so that an interrupted start never leaves a
    /// certificate or a public key without it.
    static let names = ["ca", "hosts", "revisions", "tokens"].flatMap { ["\($0).key", "\($0).pem"] }

    /// The content of the files, by name.
    private(set) var files: [String: [UInt8]]

    init(files: [String: [UInt8]]) { self.files = files }

    init(json: JSONValue) { files = (json.stringMap ?? [:]).mapValues { Array($0.utf8) } }

    var json: JSONValue { JSONValue(files.mapValues { String(decoding: $0, as: UTF8.self) }) }

    /// The certificate of the hub CA, which identifies a hub to its hosts.
    var ca: [UInt8]? { files["ca.pem"] }

    var isComplete: Bool { Self.names.allSatisfy { files[$0] != nil } }

    /// Only the CA's certificate, for the record of a store whose keys are in a data directory.
    var caCertificateOnly: HubKeys { HubKeys(files: files.filter { $0.key == "ca.pem" }) }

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

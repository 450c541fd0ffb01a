public import CorbelAPI

/// The CAs and keys of a cluster before and after one `CARotation`.
///
/// A host keeps them in a file, because a rollback has to work without an API server.
public struct RotationKeys: Sendable, Hashable {
    /// The name of that file, relative to ``JoinMaterialSource/directory``.
    public static let file = "corbel-rotation.json"
    /// The CAs, each of which has the files `NAME.crt` and `NAME.key`.
    public static let cas = ["ca", "front-proxy-ca", "etcd/ca"]
    /// The entry of a set that has its cluster CA, signed by that of the other set.
    public static let crossCertificate = "corbel-cross.crt"

    public let generation: Int
    /// The content of each file, with one certificate or key. The entry `Hardening.encryptionFile` is one key, as JSON.
    let old: [String: String]
    let new: [String: String]

    public init(generation: Int, old: [String: String], new: [String: String]) {
        self.generation = generation
        self.old = old
        self.new = new
    }

    /// Returns `nil` if the document has no cluster CAs.
    public init?(json: JSONValue) {
        self.init(
            generation: json["generation"]?.intValue ?? 0, old: json["old"]?.stringMap ?? [:],
            new: json["new"]?.stringMap ?? [:])
        guard old["ca.crt"] != nil, new["ca.crt"] != nil else { return nil }
    }

    public var json: JSONValue { ["generation": JSONValue(generation), "old": JSONValue(old), "new": JSONValue(new)] }

    /// What a worker may know: the certificates of the cluster CAs, and no key.
    public var ofWorker: RotationKeys {
        RotationKeys(
            generation: generation, old: old.filter { $0.key == "ca.crt" }, new: new.filter { $0.key == "ca.crt" })
    }

    /// Returns the keys with which a host reaches a point; `nil` if none of them say anything about that point.
    ///
    /// - Parameters:
    ///   - published: Those that the site has published last.
    ///   - stored: Those that the host has used last. They also lead back to the point before their rotation.
    public static func select(for point: CARotation, published: RotationKeys?, stored: RotationKeys?) -> RotationKeys? {
        let own = [published, stored].compactMap(\.self).first { $0.generation == point.generation }
        return own ?? stored.flatMap { $0.generation > point.generation && point.step == .complete ? $0 : nil }
    }

    /// Returns the content of each file at a point. A bundle has the CA that signs first, as kubeadm expects.
    func files(at point: CARotation) -> [String: String] {
        let hasStarted = point.generation >= generation
        let (used, other) = hasStarted && point.step != .trust ? (new, old) : (old, new)
        let acceptsBoth = hasStarted && point.step != .complete
        return used.reduce(into: [:]) { files, entry in
            let accepted = [entry.value] + (acceptsBoth ? [other[entry.key] ?? ""] : [])
            switch entry.key {
            case Self.crossCertificate: files[entry.key] = acceptsBoth ? entry.value : ""
            case Hardening.encryptionFile:
                let keys = accepted.compactMap { try? JSONValue(parsing: Array($0.utf8)) }
                files[entry.key] = Hardening.encryptionConfiguration(keys: keys)
            default: files[entry.key] = entry.key.hasSuffix(".key") ? entry.value : accepted.joined()
            }
        }
    }
}

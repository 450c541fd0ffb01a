public import CorbelAPI

/// The statement with which the holder of an image key has hosts trust another one in its place. The hub only carries
/// it, and so cannot change which images a host accepts.
public struct ImageKeyReplacement: Sendable, Hashable {
    /// The new public key, in PEM.
    public let key: String
    /// The old key's signature of ``signedBytes``.
    public var signature: [UInt8] = []

    public init(key: String) { self.key = key }

    public init(json: JSONValue) {
        key = json["key"]?.stringValue ?? ""
        signature = json["signature"]?.stringValue.flatMap(Base64.decode) ?? []
    }

    public var json: JSONValue { ["key": .string(key), "signature": .string(Base64.encode(signature))] }

    public var signedBytes: [UInt8] { Array("corbel image key replacement\n\(key)".utf8) }
}

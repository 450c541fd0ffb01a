/// The key that authenticates updates of a DNS zone (RFC 8945).
public struct TSIGKey: Sendable, Hashable {
    private static let algorithms = ["hmac-sha256", "hmac-sha384", "hmac-sha512"]

    public let name: String
    public let algorithm: String
    /// In base64, without line breaks.
    public let secret: String

    /// Reads the key from the Secret that ``DynamicDNS`` names.
    ///
    /// - Parameter source: That Secret; `nil` if it does not exist.
    /// - Throws: `invalid`, with what to correct. The message quotes no entry, since the secret may be in any.
    public init(_ source: Secret?, named secretName: String) throws(StatusError) {
        func problem(_ text: String) -> StatusError {
            StatusError(.invalid, "spec.network.dynamicDNS.keyFrom: the Secret \(secretName) \(text)")
        }
        guard let source else { throw problem("does not exist; create it with the entries name and secret") }
        func entry(_ key: String) -> String? {
            source.encodedData[key].flatMap { Base64.decode($0) }
                .map { String(repairing: $0).filter { !$0.isWhitespace } }
        }
        guard let name = entry("name"), name.wholeMatch(of: /[-A-Za-z0-9_.]{1,253}/) != nil else {
            throw problem("needs the entry name, with the name that the key has at the name server")
        }
        guard let bytes = entry("secret").flatMap({ Base64.decode($0) }), (1...512).contains(bytes.count) else {
            throw problem("needs the entry secret, with the key in base64 as tsig-keygen prints it")
        }
        let algorithm = entry("algorithm") ?? Self.algorithms[0]
        guard Self.algorithms.contains(algorithm) else {
            throw problem("must have one of these as its algorithm: \(Self.algorithms.joined(separator: ", "))")
        }
        self.name = name
        self.algorithm = algorithm
        secret = Base64.encode(bytes)
    }
}

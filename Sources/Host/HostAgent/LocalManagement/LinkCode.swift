import CorbelAPI
import Digests
import PKI

/// What a host needs to register with a local hub: `ADDRESS/TOKEN/FINGERPRINT`.
struct LinkCode: Sendable {
    static let validity = Duration.seconds(600)
    /// 128 bits, in hexadecimal.
    private static let fingerprintLength = 32

    let address: String
    let token: RegistrationSecret
    private let fingerprint: String

    init(address: String, token: RegistrationSecret, ca: [UInt8]) {
        self.address = address
        self.token = token
        fingerprint = Self.fingerprint(of: ca)
    }

    /// Ignores case and white space. The error does not repeat the text.
    init(_ text: String) throws {
        let plain: String = text.lowercased().filter { !$0.isWhitespace }
        let parts = plain.split(separator: "/").map { String($0) }
        guard parts.count == 3, IPAddress(parts[0]) != nil, let token = RegistrationSecret(parts[1]),
            parts[2].count == Self.fingerprintLength
        else {
            throw StatusError(.invalid, "code: must be ADDRESS/TOKEN/FINGERPRINT; copy all of it from the hub's host")
        }
        address = parts[0]
        self.token = token
        fingerprint = parts[2]
    }

    var text: String { "\(address)/\(token.text)/\(fingerprint)" }

    /// Covers the whole file, so that nobody can append a CA.
    func matches(ca: [UInt8]) -> Bool { Self.fingerprint(of: ca) == fingerprint }

    private static func fingerprint(of ca: [UInt8]) -> String {
        String(SHA256Digest.hexadecimal(of: ca).prefix(fingerprintLength))
    }
}

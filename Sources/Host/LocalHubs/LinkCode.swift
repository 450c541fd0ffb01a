import CorbelAPI
import PKI

/// What a host needs to register with a local hub: `ADDRESS/TOKEN/FINGERPRINT`.
struct LinkCode: Sendable {
    static let validity = Duration.seconds(600)

    let address: String
    let token: RegistrationSecret
    /// Of the hub's CA, as in a pairing.
    let fingerprint: PairingCode

    init(address: String, token: RegistrationSecret, fingerprint: PairingCode) {
        self.address = address
        self.token = token
        self.fingerprint = fingerprint
    }

    /// Ignores case and white space. The error does not repeat the text.
    init(_ text: String) throws {
        let plain: String = text.lowercased().filter { !$0.isWhitespace }
        let parts = plain.split(separator: "/").map { String($0) }
        guard parts.count == 3, IPAddress(parts[0]) != nil, let token = RegistrationSecret(parts[1]),
            let fingerprint = PairingCode(parts[2])
        else {
            throw StatusError(.invalid, "code: must be ADDRESS/TOKEN/FINGERPRINT; copy all of it from the hub's host")
        }
        address = parts[0]
        self.token = token
        self.fingerprint = fingerprint
    }

    var text: String { "\(address)/\(token.text)/\(fingerprint.digits)" }
}

import APICore
import Crypto
import FoundationEssentials

/// The header of a file in the age format, which wraps the file's key for each recipient.
enum AgeHeader {
    /// The start of the last line, which has the MAC.
    static let lastLine = Array("\n--- ".utf8)
    /// The number of bytes after ``lastLine``: the MAC in base64, and a line feed.
    static let macLength = 44

    private static let version = "age-encryption.org/v1"

    static func make(wrapping fileKey: [UInt8], for recipient: AgeRecipient) throws -> [UInt8] {
        let ephemeral = AgeIdentity()
        let share = ephemeral.recipient.bytes
        let key = try wrappingKey(ephemeral, recipient.bytes, salt: share + recipient.bytes)
        let box = try ChaChaPoly.seal(fileKey, using: key, nonce: .init(data: [UInt8](repeating: 0, count: 12)))
        let wrapped = encode(Array(box.ciphertext) + Array(box.tag))
        let text = Array("\(version)\n-> X25519 \(encode(share))\n\(wrapped)\n---".utf8)
        let mac = HMAC<SHA256>.authenticationCode(for: text, using: derive(fileKey, salt: [], "header"))
        return text + Array(" \(encode(Array(mac)))\n".utf8)
    }

    /// Returns the file's key, once it has authenticated the header.
    static func fileKey(in header: [UInt8], with key: AgeKey) throws -> [UInt8] {
        let lines = String(decoding: header, as: UTF8.self).split(separator: "\n").map { String($0) }
        guard lines.first == version else { throw StatusError(.invalid, "the file is not in the age format") }
        let fileKey: [UInt8]
        switch key {
        case .fileKey(let known): fileKey = known
        case .identity(let identity):
            let keys = zip(lines, lines.dropFirst()).compactMap { try? unwrap($0.0, body: $0.1, with: identity) }
            guard let first = keys.first else {
                throw StatusError(.invalid, "the file is not encrypted to \(identity.recipient): use another key")
            }
            fileKey = first
        }
        let mac = decode(lines.last?.dropFirst(4) ?? "")
        let text = Array(header.dropLast(macLength + 1))
        let macKey = derive(fileKey, salt: [], "header")
        guard HMAC<SHA256>.isValidAuthenticationCode(mac, authenticating: text, using: macKey) else {
            throw StatusError(.invalid, "the file's header is damaged, or the key belongs to another file")
        }
        return fileKey
    }

    /// Returns the key in a stanza; `nil` if the line starts no stanza of the type X25519.
    private static func unwrap(_ line: String, body: String, with identity: AgeIdentity) throws -> [UInt8]? {
        let words = line.split(separator: " ")
        let wrapped = decode(body[...])
        guard words.count == 3, words[0] == "->", words[1] == "X25519", wrapped.count == 32 else { return nil }
        let share = decode(words[2])
        let key = try wrappingKey(identity, share, salt: share + identity.recipient.bytes)
        let box = try ChaChaPoly.SealedBox(combined: [UInt8](repeating: 0, count: 12) + wrapped)
        return Array(try ChaChaPoly.open(box, using: key))
    }

    private static func wrappingKey(_ own: AgeIdentity, _ other: [UInt8], salt: [UInt8]) throws -> SymmetricKey {
        let shared = try own.key.sharedSecretFromKeyAgreement(with: .init(rawRepresentation: other))
        let secret = shared.withUnsafeBytes { Array($0) }
        guard secret.contains(where: { $0 != 0 }) else { throw StatusError(.invalid, "the public key is unusable") }
        return derive(secret, salt: salt, "\(version)/X25519")
    }

    static func derive(_ secret: [UInt8], salt: [UInt8], _ label: String) -> SymmetricKey {
        HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: secret), salt: salt, info: Array(label.utf8), outputByteCount: 32)
    }

    private static func encode(_ bytes: [UInt8]) -> String { Base64.encode(bytes).filter { $0 != "=" } }

    /// Returns no bytes for a text that is not base64.
    private static func decode(_ text: Substring) -> [UInt8] {
        Base64.decode(String(text) + String(repeating: "=", count: -text.utf8.count & 3)) ?? []
    }
}

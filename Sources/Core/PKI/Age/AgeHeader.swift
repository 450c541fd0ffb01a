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
    /// The length of all lines of a stanza's body but the last, which is shorter.
    private static let bodyColumns = 64
    private static let malformed = StatusError(.invalid, "the file's age header is malformed")

    private struct Stanza {
        let arguments: [ArraySlice<UInt8>]
        let body: [UInt8]

        func has(type: String) -> Bool { arguments[0].elementsEqual(type.utf8) }
    }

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
        let lines = header.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        guard lines.first?.elementsEqual(version.utf8) == true else {
            throw StatusError(.invalid, "the file is not in the age format")
        }
        guard lines.last?.isEmpty == true else { throw malformed }
        let stanzas = try stanzas(in: lines.dropFirst().dropLast(2))
        let mac = try decode(header.suffix(macLength).dropLast())
        let fileKey: [UInt8]
        switch key {
        case .fileKey(let known): fileKey = known
        case .identity(let identity):
            let keys = try stanzas.compactMap { try unwrap($0, with: identity) }
            guard let first = keys.first else {
                throw StatusError(unsupported: "the file is not encrypted to \(identity.recipient): use another key")
            }
            fileKey = first
        }
        let text = Array(header.dropLast(macLength + 1))
        let macKey = derive(fileKey, salt: [], "header")
        guard HMAC<SHA256>.isValidAuthenticationCode(mac, authenticating: text, using: macKey) else {
            throw StatusError(.invalid, "the file's header is damaged, or the key belongs to another file")
        }
        return fileKey
    }

    /// Parses the lines between the version and the MAC.
    private static func stanzas(in lines: ArraySlice<ArraySlice<UInt8>>) throws -> [Stanza] {
        var (rest, stanzas) = (lines, [Stanza]())
        while let line = rest.popFirst() {
            let words = line.split(separator: UInt8(ascii: " "), omittingEmptySubsequences: false)
            guard words.count > 1, words[0].elementsEqual("->".utf8), !words.contains(where: \.isEmpty),
                line.allSatisfy({ (0x20...0x7E).contains($0) }),
                let last = rest.firstIndex(where: { $0.count != bodyColumns }), rest[last].count < bodyColumns
            else { throw malformed }
            stanzas.append(Stanza(arguments: Array(words.dropFirst()), body: try rest[...last].flatMap(decode)))
            rest = rest[(last + 1)...]
        }
        // Only a file with a passphrase has this stanza, and then no other.
        guard stanzas.count == 1 || !stanzas.contains(where: { $0.has(type: "scrypt") }) else { throw malformed }
        return stanzas
    }

    /// Returns the key in a stanza; `nil` if it is for another recipient.
    private static func unwrap(_ stanza: Stanza, with identity: AgeIdentity) throws -> [UInt8]? {
        guard stanza.has(type: "X25519") else { return nil }
        guard stanza.arguments.count == 2, stanza.body.count == 32 else { throw malformed }
        let share = try decode(stanza.arguments[1])
        guard let key = try? wrappingKey(identity, share, salt: share + identity.recipient.bytes) else {
            throw malformed
        }
        let box = try ChaChaPoly.SealedBox(combined: [UInt8](repeating: 0, count: 12) + stanza.body)
        return try? Array(ChaChaPoly.open(box, using: key))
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

    /// Accepts only what ``encode(_:)`` returns, so that a header has one spelling.
    private static func decode(_ text: ArraySlice<UInt8>) throws -> [UInt8] {
        let padded = Array(text) + [UInt8](repeating: UInt8(ascii: "="), count: -text.count & 3)
        guard text.allSatisfy({ $0 < 0x80 }), let bytes = Base64.decode(String(repairing: padded)),
            encode(bytes).utf8.elementsEqual(text)
        else { throw malformed }
        return bytes
    }
}

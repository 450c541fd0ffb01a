public import ContentStore
import CorbelAPI
import OCI
import PKI

// Whoever makes an installer is root on every machine that it installs, so it is signed with the keys of OS images.
extension StoredInstaller {
    /// The annotation of the ISO's descriptor that has the Ed25519 signature, in base64.
    private static let annotation = "dev.corbel.signature"

    /// The name is signed too: under a higher version, an old installer would become the default.
    private var statement: [UInt8] { Array("corbel installer\n\(name)\n\(file.digest)\n\(file.size)\n".utf8) }

    func signed(by signer: Signer?) throws -> StoredInstaller {
        var signed = file
        signed.annotations[Self.annotation] = try signer.map { Base64.encode(try $0.sign(statement)) }
        return StoredInstaller(name: name, file: signed)
    }

    /// Whether one of these public keys, each in PEM, has signed the installer.
    public func isSigned(by keys: [String]) -> Bool {
        guard let signature = file.annotations[Self.annotation].flatMap(Base64.decode) else { return false }
        return keys.contains {
            (try? SignatureVerifier(pem: PEM(text: $0)))?.isValid(signature, for: statement) == true
        }
    }

    /// Whether a project with these image keys may use the installer. One without keys may use any.
    public func isTrusted(by keys: [String]) -> Bool { keys.isEmpty || isSigned(by: keys) }
}

import CorbelAPI
import Effects
import HostStorage
import HubSync
import PKI

extension StateStore {
    /// Trusts another image key in place of the one that has signed the replacement. The new key comes first, since a
    /// host without keys accepts every image.
    ///
    /// - Returns: Why the host refuses; empty if it trusts the new key, and no longer the old one.
    func apply(_ replacement: ImageKeyReplacement) async throws -> String {
        guard let new = try? SignatureVerifier(pem: PEM(text: replacement.key)) else {
            return "the new key is not an Ed25519 public key"
        }
        var trusted: [String: SignatureVerifier] = [:]
        let entries = try await files.exists(trustedKeyDirectory) ? files.list(trustedKeyDirectory) : []
        for path in entries.map({ "\(trustedKeyDirectory)/\($0.name)" }) where path.hasSuffix(".pem") {
            trusted[path] = try? SignatureVerifier(pem: PEM(bytes: await files.read(path, limit: 64 << 10)))
        }
        let old = trusted.filter { $0.value.isValid(replacement.signature, for: replacement.signedBytes) }
        guard !old.isEmpty else { return trusted.values.contains(new) ? "" : "it does not trust the old key" }
        let target = "\(trustedKeyDirectory)/\(new.keyID).pem"
        try await files.writeDurably(target, new.pem.bytes, mode: 0o644)
        for path in old.keys where path != target { try await files.remove(path) }
        return ""
    }
}

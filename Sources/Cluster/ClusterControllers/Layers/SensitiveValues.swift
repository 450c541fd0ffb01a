import CorbelAPI
import Digests

/// The values of a revision's sensitive variables by name, as far as their Secrets exist.
struct SensitiveValues {
    private(set) var values: [String: String] = [:]
    /// The substitutes for the values in hashes.
    ///
    /// The hashes appear in the layer's inventory and pods, which more users can read than Secrets. A short value could
    /// be guessed from a plain hash, so a fingerprint is salted with the random UID of the value's Secret.
    private(set) var fingerprints: [String: String] = [:]

    init() {}

    init(of revision: ClusterRevision, _ scope: ClusterScope) {
        for variable in revision.variables {
            guard let reference = variable.secret, let secret: Secret = scope.find(reference.name),
                let encoded = secret.encodedData[reference.key], let bytes = Base64.decode(encoded)
            else { continue }
            values[variable.name] = String(decoding: bytes, as: UTF8.self)
            fingerprints[variable.name] = SHA256Digest.prefixed(of: Array("\(secret.uid) \(encoded)".utf8))
        }
    }
}

import CorbelAPI
import Digests

/// The values for the placeholders of a layer by name, as far as their Secrets exist: the revision's sensitive
/// variables, and the entries of the layer's own Secret.
struct SensitiveValues: Equatable {
    private struct Entry: Equatable {
        let encoded: String
        /// The UID of the Secret of a variable; `nil` for an entry of the layer's Secret.
        let salt: String?
    }

    private var entries: [String: Entry] = [:]

    init() {}

    init(of layer: RevisionLayer, in revision: ClusterRevision, _ scope: ClusterScope) {
        for variable in revision.variables {
            guard let reference = variable.secret, let secret: Secret = scope.find(reference.name),
                let encoded = secret.encodedData[reference.key]
            else { continue }
            entries[variable.name] = Entry(encoded: encoded, salt: secret.uid)
        }
        let keys = layer.secretKeys
        guard !keys.isEmpty, let secret: Secret = scope.find(ObjectName.layerSecret(layer.name, of: scope.name))
        else { return }
        let data = secret.encodedData
        for key in keys { entries[key] = data[key].map { Entry(encoded: $0, salt: nil) } }
    }

    var values: [String: String] {
        entries.compactMapValues { entry in Base64.decode(entry.encoded).map { String(repairing: $0) } }
    }

    /// The substitutes for the values of variables in hashes.
    ///
    /// The hashes appear in the layer's inventory and pods, which more users can read than Secrets. A short value could
    /// be guessed from a plain hash, so a fingerprint is salted with the random UID of the value's Secret. An entry of
    /// the layer's Secret never changes, so its placeholder identifies it.
    var fingerprints: [String: String] {
        entries.compactMapValues { entry in
            entry.salt.map { SHA256Digest.prefixed(of: Array("\($0) \(entry.encoded)".utf8)) }
        }
    }
}

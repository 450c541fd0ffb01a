import APIServer
import Bundles
import CorbelAPI
import HubRegistry

/// Validates the keys that a project trusts for bundles.
struct BundleKeyAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [Namespace.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard let text = request.object.annotation(ContentPolicy.keysAnnotation), ContentPolicy.keys(in: text) == nil
        else { return request.object }
        // The value is not quoted, since it may be a private key.
        let detail =
            "must be 1 to \(ContentPolicy.keyLimit) Ed25519 keys as PEM, as `openssl pkey -in bundle.key "
            + "-pubout` prints them"
        throw request.invalid([.forbidden("metadata.annotations[\(ContentPolicy.keysAnnotation)]", detail)])
    }
}

import ControlLoop
public import CorbelAPI
public import PKI
import Revisions

extension SignatureVerifier {
    /// Checks a revision that comes from the hub.
    ///
    /// - Parameter key: The key under which the host requested the revision, or under which it is about to store it.
    /// - Throws: `invalid` if this key has not signed exactly that revision.
    public func check(_ revision: ClusterRevision, as key: ObjectKey) throws(StatusError) {
        let signature = revision.objectSignature.flatMap { Base64.decode($0) } ?? []
        guard isValid(signature, for: revision.signedBytes(as: key)) else {
            throw StatusError(
                .invalid,
                "the ClusterRevision \(key.name) is not signed with the key that this host knows: either the "
                    + "hub's key was replaced, or the revision is forged (docs/how-to/troubleshoot.md)")
        }
    }

    /// Checks the revision that a write brings to the site. Other writes pass.
    func check(_ mutation: Mutation) throws(StatusError) {
        switch mutation {
        case .create(let object), .update(let object):
            if object.hasKind(ClusterRevision.groupKind) { try check(ClusterRevision(object), as: object.key) }
        default: break
        }
    }
}

public import ContentStore
public import CorbelAPI
import OCI

extension ContentSource {
    /// Returns an object with its archived parts, and without the annotation that names them.
    ///
    /// If the blob cannot be read, because the registry has lost it or the user has no access, the object is returned
    /// as it is.
    public func completed<Kind: Archivable>(_ object: Kind, now: Timestamp) async throws -> Kind {
        guard let digest = object.archiveDigest.flatMap({ Digest($0) }) else { return object }
        do {
            let bytes = try await bytes(ofBlob: digest, in: .content(of: object.namespace), limit: 2 << 20)
            // Whoever may annotate the object can name any blob.
            guard let json = try? JSONValue(parsing: bytes), Kind(json: json).key == object.key else { return object }
            var whole = object.completed(from: Kind(json: json), now: now)
            whole.archiveDigest = nil
            return whole
        } catch {
            try Task.checkCancellation()
            return object
        }
    }
}

import APIMachinery
import CorbelAPI
import PKI
public import ResourceClient

/// The annotations of a Namespace with the public keys, in PEM, that the hosts of the project's installers trust for
/// images. The project's editors cannot change them.
public enum ImageKeys {
    public static let annotation = "corbel.dev/image-keys"
    /// The keys of the project that shares its content with this one. The hub keeps them current.
    public static let sharedAnnotation = "corbel.dev/shared-image-keys"
}

extension ResourceClient {
    /// Returns the public keys that new hosts of a project trust, each in PEM.
    public func imageKeys(of project: String) async throws -> [String] {
        try await keys(in: ImageKeys.annotation, of: project) + keys(in: ImageKeys.sharedAnnotation, of: project)
    }

    private func keys(in annotation: String, of project: String) async throws -> [String] {
        let text = try await find(Namespace.self, name: project)?.annotation(annotation) ?? ""
        let start = "-----BEGIN "
        return try text.split(separator: start).filter { !$0.allSatisfy(\.isWhitespace) }.map { block in
            // Anything else would make each installation fail, and a private key must not get into an ISO.
            guard let key = try? SignatureVerifier(pem: PEM(text: start + block)) else {
                throw StatusError(
                    .invalid, "the annotation \(annotation) of \(project) must have only Ed25519 public keys")
            }
            return try key.pem.text
        }
    }

    /// Has the hosts that are installed from now on trust a public key, which is in PEM.
    ///
    /// - Parameter old: A key that they no longer trust.
    public func addImageKey(_ key: String, replacing old: String? = nil, to project: String) async throws {
        let annotation = ImageKeys.annotation
        let present = try await keys(in: annotation, of: project).map { $0.hasSuffix("\n") ? $0 : $0 + "\n" }
        var wanted = present.filter { old.map($0.hasPrefix) != true }
        if !wanted.contains(where: { $0.hasPrefix(key) }) { wanted.append(key) }
        guard wanted != present else { return }
        let patch: JSONValue = ["metadata": ["annotations": JSONValue([annotation: wanted.joined()])]]
        let options = WriteOptions(fieldManager: "corbel")
        _ = try await self.patch(Namespace.key(name: project), .merge, patch, subresource: nil, options)
    }
}

public import APIServer
import Bundles
import CorbelAPI
public import OCI
public import PKI
public import Registry
import ResourceClient

/// Protects the content that objects use, and lets only signed bundles into a project that has trusted keys.
public struct ContentPolicy: RegistryPolicy {
    /// On a Namespace: the public keys, as PEM, whose bundles the project accepts. Its editors cannot change it.
    public static let keysAnnotation = "corbel.dev/bundle-keys"
    public static let keyLimit = 16

    let registry: Registry
    let client: any ResourceClient
    let authorizer: any Authorizer

    public func roots(in project: String) async throws -> ContentRoots {
        try await ContentUse(in: project, client: client, registry: registry).roots
    }

    public func admit(_ digest: Digest, tag: String?, to repository: Repository, by user: UserInfo) async throws {
        let project = repository.project
        guard repository != .bundles(of: project), repository.patchedImage == nil else {
            throw StatusError(.forbidden, "only the hub writes to \(repository): choose another name")
        }
        guard let trusted = try await trustedKeys(of: project)?.map(\.keyID) else { return }
        // A restore brings a snapshot and layers, which nobody signs. This user could also remove the keys.
        let change = RequestAttributes(
            user: user, verb: "patch", resource: Namespace.definition.groupResource, namespace: project, name: project)
        if repository == .content(of: project), await authorizer.allows(change) { return }
        for name in try await registry.tags(in: .bundles(of: project)) {
            guard let receipt = try await BundleReceipt.read(name, of: project, in: registry) else { continue }
            if trusted.contains(receipt.keyID), receipt.covers(digest, tag: tag, in: repository) { return }
        }
        throw StatusError(
            .forbidden,
            "the project \(project) has the annotation \(Self.keysAnnotation), and accepts only the content of "
                + "signed bundles; none has \(tag.map { "\(repository):\($0)@" } ?? "")\(digest): use "
                + "`corbel bundle push`"
        )
    }

    /// Verifies the signed part of a bundle, and keeps its receipt. The project's keys override the client's.
    func accept(_ part: JSONValue, in project: String) async throws -> BundleReceipt {
        let trusted = try await trustedKeys(of: project)
        guard let keys = trusted ?? Self.keys(in: part["key"]?.stringValue ?? "") else {
            throw StatusError(
                .badRequest,
                "the project \(project) trusts no key for bundles: pass the public key, or have an administrator put "
                    + "it into the project's annotation \(Self.keysAnnotation)")
        }
        guard let receipt = try BundleReceipt(verifying: part, with: keys, for: project) else {
            let key = trusted == nil ? "this key" : "a key in the annotation \(Self.keysAnnotation) of \(project)"
            throw StatusError(.forbidden, "the bundle was not signed with \(key), or was changed after it was signed")
        }
        try await receipt.write(to: registry, project: project)
        return receipt
    }

    /// Returns `nil` if the project accepts unsigned content.
    private func trustedKeys(of project: String) async throws -> [SignatureVerifier]? {
        try await client.find(Namespace.self, name: project)?.annotation(Self.keysAnnotation).map {
            Self.keys(in: $0) ?? []
        }
    }

    /// Returns `nil` unless the text consists of public keys.
    public static func keys(in text: String) -> [SignatureVerifier]? {
        guard text.utf8.count <= keyLimit * 256 else { return nil }
        let start = "-----BEGIN "
        let blocks = text.split(separator: start).filter { !$0.allSatisfy(\.isWhitespace) }
        let keys = blocks.compactMap { try? SignatureVerifier(pem: PEM(text: start + $0)) }
        return keys.count == blocks.count && (1...keyLimit).contains(keys.count) ? keys : nil
    }
}

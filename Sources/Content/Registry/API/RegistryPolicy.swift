public import APIServer
public import OCI

/// What a registry's owner knows about content, beyond who may push and delete.
public protocol RegistryPolicy: Sendable {
    /// Returns what is in use. Deleting it, or anything that it refers to, takes a confirmation.
    func roots(in project: String) async throws -> ContentRoots

    /// Throws `forbidden` unless a blob or a manifest may be stored.
    ///
    /// - Parameter tag: The tag that a manifest gets.
    func admit(_ digest: Digest, tag: String?, to repository: Repository, by user: UserInfo) async throws
}

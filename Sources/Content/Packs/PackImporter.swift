public import CorbelAPI
public import OCI
public import RegistryClient

/// Brings packs from external registries into the hub's.
public protocol PackImporter: Sendable {
    /// Stores the content of a chart or a pack in the project of `registry`, and returns its Pack, which the caller
    /// creates.
    ///
    /// - Parameter credentials: The Secret that `registry.secretName` names.
    /// - Throws: `StatusError`: `notFound` if the registry lacks this version, `serviceUnavailable` if it cannot be
    ///   reached, and others if it refuses the request or its content is invalid.
    func pack(_ reference: PackReference, from registry: PackRegistry, credentials: Secret?) async throws -> Pack

    /// Copies an OS image from the registry in its name into a project.
    ///
    /// - Parameter caBundle: The CAs to trust for the registry, in PEM; empty for those of this machine.
    /// - Throws: As ``pack(_:from:credentials:)`` does.
    func importSystemImage(
        _ image: ImageReference, into project: String, credentials: RegistryCredentials?, caBundle: String
    ) async throws
}

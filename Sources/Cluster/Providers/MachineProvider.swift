public import CorbelAPI

/// Creates and deletes the virtual machines of one cluster.
///
/// Methods throw `ProviderError`; any other error counts as `unavailable`. A call may be cancelled or killed at any
/// point, and is then repeated, possibly from another host.
public protocol MachineProvider: Sendable {
    /// Checks the credentials, and that the template's network and image exist. Changes nothing.
    func check(_ template: InstanceTemplate) async throws

    /// Creates an instance and powers it on. If one of that name exists, even with other user data, this completes
    /// what is missing and creates no second one.
    func create(_ request: InstanceRequest) async throws

    /// Returns all instances of an owner with their power states. One that is incomplete is `off`.
    func find(owner: String) async throws -> [Instance]

    /// Deletes an instance and its disks, or starts to. Succeeds if it is gone already.
    func delete(_ instance: Instance) async throws
}

/// Returns the provider for a cluster's infrastructure and the decoded entries of its Secret.
public typealias MakeProvider =
    @Sendable (_ infrastructure: InfrastructureSpec, _ credentials: [String: String]) async throws ->
    any MachineProvider

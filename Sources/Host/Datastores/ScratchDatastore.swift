/// A private instance of a datastore that serves a copy of a snapshot. Keys are those under which the API server stores
/// objects, such as `/registry/namespaces/default`.
///
/// Methods throw ``HostFailure`` (`commandFailed`) if the instance does not respond.
public protocol ScratchDatastore: Sendable {
    /// Returns all keys that start with a prefix.
    func keys(below prefix: String) async throws -> [String]
    func remove(_ keys: [String]) async throws
    /// Saves a snapshot of the instance. The file appears only once it is complete.
    func saveSnapshot(to path: String) async throws
}

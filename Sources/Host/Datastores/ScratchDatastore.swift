/// A private instance of a datastore that serves a copy of a snapshot. Keys are those under which the API server stores
/// objects, such as `/registry/namespaces/default`.
///
/// Methods throw ``HostFailure`` (`commandFailed`) if the instance does not respond.
public protocol ScratchDatastore: Sendable {
    /// Returns all keys that start with a prefix.
    func keys(below prefix: String) async throws -> [String]
    /// Passes each key that starts with a prefix to `body`, with its value.
    func forEachValue(below prefix: String, _ body: (_ key: String, _ value: [UInt8]) -> Void) async throws
    /// Sets the value of a key, which may be new.
    func setValue(of key: String, to value: String) async throws
    func remove(_ keys: [String]) async throws
    /// Saves a snapshot of the instance. The file appears only once it is complete.
    func saveSnapshot(to path: String) async throws
}

extension ScratchDatastore {
    /// Returns the API server's `--etcd-prefix` with a final slash, usually `/registry/`; `nil` if the datastore lacks
    /// the namespace kube-system, which every cluster has.
    public func rootOfObjects() async throws -> String? {
        let name = "namespaces/kube-system"
        if try await keys(below: "/registry/" + name).contains("/registry/" + name) { return "/registry/" }
        // Longer keys are those of objects in a namespace with the name `namespaces`.
        let key = try await keys(below: "/").filter { $0.hasSuffix("/" + name) }.min { $0.count < $1.count }
        return key.map { String($0.dropLast(name.count)) }
    }
}

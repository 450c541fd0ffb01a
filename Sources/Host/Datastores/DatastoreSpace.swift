public import HostStateMachine

/// The observations and effects of ``EtcdMaintenance``. Methods throw as those of ``Datastore`` do.
public protocol DatastoreSpace: Sendable {
    /// Returns the size of the database of this host's member.
    func size() async throws -> DatabaseSize
    /// Queries all members. Only this host's has to respond.
    func observe() async throws -> EtcdMaintenance.Observation
    /// Returns once the step is complete.
    func perform(_ step: EtcdMaintenance.Step) async throws
}

public import CorbelAPI

/// The members and the leader of a datastore, as one member reports them.
public struct DatastoreMembership: Sendable, Hashable {
    public var members: [DatastoreMember]
    /// The leader's ID; `nil` if there is no leader.
    public var leader: String?
    /// The alarm because of which the datastore refuses writes, if any.
    public var alarm: DatastoreStatus.Alarm?

    /// Returns the number of members that share the datastore's availability with the named one. dqlite's only voter
    /// shares it with none.
    public func count(for name: String) -> Int {
        members.filter { $0.role == .voter }.map(\.name) == [name] ? 1 : members.count
    }

    /// Returns the value of `HostMachine.status.datastore` for a host's member.
    public func status(of name: String, isHealthy: Bool) -> DatastoreStatus? {
        guard let own = members.first(where: { $0.name == name }) else { return nil }
        var status = DatastoreStatus()
        status.id = own.id
        status.name = own.name
        status.isLearner = own.isLearner
        status.role = own.role
        status.isLeader = leader == own.id
        status.isHealthy = isHealthy
        status.members = members.map { member in
            DatastoreStatus.Member {
                $0.id = member.id
                $0.name = member.name
                $0.address = member.address
                $0.isLearner = member.isLearner
                $0.role = member.role
            }
        }
        return status
    }
}

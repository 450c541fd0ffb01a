import ClusterControllers
import CorbelAPI
import ResourceClient

extension ResourceClient {
    /// Returns the term of a site's new leader, and raises the lease to it if hosts have seen a later one.
    ///
    /// A Lease that is deleted or restored while no agent runs counts from an earlier number, and hosts would refuse
    /// the tasks of its holders.
    func term(of leader: String, holding key: ObjectKey, after transitions: Int) async throws -> LeadershipTerm {
        // Hosts write this field, and must not be able to use up the numbers of a Lease.
        let seen = try await list(HostMachine.self).map { $0.leaseTransitions }.filter { $0 < 1_000_000_000 }.max()
        guard let seen, seen > transitions else { return LeadershipTerm(transitions: transitions) }
        var lease = Lease(try await get(key))
        guard lease.holder == leader else { throw StatusError(.conflict, "\(lease.holder) has taken the lease") }
        lease.transitions = max(lease.transitions, seen + 1)
        _ = try await update(lease, by: "corbel-leader-election")
        return LeadershipTerm(transitions: lease.transitions)
    }
}

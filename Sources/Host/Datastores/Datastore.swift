public import CorbelAPI
public import HostStateMachine

/// A client of the datastore that holds a cluster's objects, as seen from one host. "The member" is that host's
/// member. Members have the names of their hosts.
///
/// Unless noted otherwise, methods throw ``HostFailure`` (`unavailable`) if the datastore is unreachable or rejects a
/// request, and ``EffectError`` if a file or a program of the host fails. Every change is idempotent.
public protocol Datastore: Sendable {
    // MARK: Health

    /// Whether the host has a member. It reads only the disk, so the member need not run.
    func isMember() async throws -> Bool
    /// Whether the member completes a read that needs a quorum. Returns `false` if the member is unreachable.
    func isHealthy() async throws -> Bool
    /// Returns the members and the leader, as the member reports them.
    func membership() async throws -> DatastoreMembership
    /// Returns the state that decides whether the member with this name, which is this host's, may go down.
    func downtimeCheck(of name: String) async throws -> DatastoreDowntimeCheck
    /// The operations that keep the database within its quota; `nil` for a datastore that has no quota.
    var space: (any DatastoreSpace)? { get }

    // MARK: Membership

    /// Returns all members that the cluster has agreed on, including those that have not started.
    func members() async throws -> [DatastoreMember]
    /// Removes another host's member.
    ///
    /// - Parameters:
    ///   - id: The ``DatastoreMember/id``. A name could also match the host's next member.
    ///   - host: The name of the member's host, if it is known. Nothing is removed if the member belongs to another
    ///     host by now: a joining host may take over a member that has its address.
    func remove(_ id: String, of host: String?) async throws
    /// Removes this host's member, which may be down, unless that would cost the quorum.
    ///
    /// - Parameter hosts: The addresses of other members. The first healthy one receives the request.
    func leave(as name: String, through hosts: [String]) async throws
    /// Transfers the leadership to the named member, or to any other voter if `name` is `nil`. Does nothing unless
    /// `own`, which is this host's member, is the leader.
    func moveLeader(to name: String?, from own: String) async throws

    // MARK: Snapshots

    /// Returns the size of the member's database in bytes, which a snapshot does not exceed.
    func databaseSize() async throws -> Int64
    /// Saves a snapshot, and returns the result of ``snapshotStatus(at:)``. The file appears only once it is complete.
    func saveSnapshot(to path: String) async throws -> SnapshotResult
    /// Verifies a snapshot, and returns its path, revision and size.
    func snapshotStatus(at path: String) async throws -> SnapshotResult

    // MARK: Restores

    /// Restores a snapshot into a private instance, which runs until `body` returns. It needs no member, and disturbs
    /// none.
    ///
    /// - Parameter directory: For the instance's files. It is emptied first, and the caller removes it.
    /// - Throws: ``HostFailure``: `commandFailed` for a damaged snapshot, and `invalid` if the host lacks a program.
    func serve(
        snapshot path: String, in directory: String,
        while body: @escaping @Sendable (any ScratchDatastore) async throws -> Void
    ) async throws
    /// Gives this host the data of the only member of a new datastore with the snapshot's content. Clients that resume
    /// a watch from before are told to list again. Does nothing if the restore with this ID has done so already.
    /// If the distribution loads snapshots itself, this only puts the file where it expects it.
    ///
    /// - Throws: As `serve` does, and `invalid` if the host has a member with other data.
    func restore(snapshot path: String, as name: String, id: String) async throws
    /// Keeps the member's data where a reset leaves it, in place of what was kept for an earlier restore.
    func keepData(id: String) async throws
    /// Removes what ``keepData(id:)`` has kept.
    func removeKeptData() async throws
}

extension Datastore {
    /// Adds the health of the named member and of the other voters to a check.
    func complete(
        _ given: DatastoreDowntimeCheck, of name: String,
        isHealthyAt: @escaping @Sendable (_ address: String) async throws -> Bool
    ) async throws -> DatastoreDowntimeCheck {
        var check = given
        check.isHealthy = try await isHealthy()
        guard check.isHealthy else { return check }
        let voters = try await members().filter(\.isVoter)
        guard voters.contains(where: { $0.name == name }) else { return check }
        check.voters = voters.count
        check.healthyOthers = await withTaskGroup(of: Bool.self) { group in
            for other in voters where other.name != name {
                group.addTask { (try? await isHealthyAt(other.address)) ?? false }
            }
            return await group.reduce(0) { $0 + ($1 ? 1 : 0) }
        }
        return check
    }

    /// Runs `body`, which restarts this host's member.
    ///
    /// That may take minutes, in which the datastore may lose another member, so that the distribution refuses the
    /// restart. Such a failure is rethrown as `unavailable`: the host waits for the quorum, and is not at fault.
    public func whileRestartingMember(_ name: String, _ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch let failure as HostFailure where failure.kind != .cancelled {
            throw try await downtimeCheck(of: name).blocker ?? failure
        }
    }
}

import CorbelAPI

/// A model of a site's etcd, or of dqlite in its place: its members, its leader and its quorum.
struct SimulatedEtcd {
    /// Whether it assigns roles as dqlite does.
    let hasRoles: Bool
    /// The members that have joined, in the order in which they joined.
    private(set) var members: [Int] = []
    /// Those of them that have no vote, in dqlite.
    private(set) var reserves: [Int] = []
    /// Members that have yet to catch up, and have no vote. As in etcd, there is one at a time.
    private(set) var learners: [Int] = []
    private(set) var leader: Int?
    /// The number in each host's latest member ID. A host that rejoins gets a new one.
    private(set) var numbers: [Int: Int] = [:]

    /// The number of voters in dqlite, once it has as many members.
    private static let votes = 3

    init(hasRoles: Bool = false) { self.hasRoles = hasRoles }

    var voters: [Int] { reserves.isEmpty ? members : members.filter { !reserves.contains($0) } }
    var majority: Int { voters.count / 2 + 1 }

    func role(of host: Int) -> DatastoreStatus.Role? {
        guard hasRoles else { return nil }
        if voters.contains(host) { return .voter }
        return members.count < Self.votes ? .spare : .standBy
    }

    func hasQuorum(where isAlive: (Int) -> Bool) -> Bool {
        guard !members.isEmpty else { return false }
        var living = 0
        for member in voters where isAlive(member) { living += 1 }
        return living >= majority
    }

    /// Returns why a host cannot become a learner. etcd admits none while it cannot reach one of its voters
    /// (`--strict-reconfig-check`).
    func joinError(of host: Int, where isAlive: (Int) -> Bool) -> String? {
        if hasRoles || members.contains(host) || learners.contains(host) { return nil }
        if !learners.isEmpty { return "too many learner members in cluster" }
        return members.allSatisfy(isAlive) ? nil : "unhealthy cluster"
    }

    mutating func addLearner(_ host: Int) {
        guard !members.contains(host), !learners.contains(host) else { return }
        learners.append(host)
        numbers[host] = (numbers.values.max() ?? 0) + 1
    }

    /// Makes a host a member. In dqlite, all but the first start without a vote.
    mutating func promote(_ host: Int) {
        addLearner(host)
        learners.removeAll { $0 == host }
        guard !members.contains(host) else { return }
        if hasRoles, !members.isEmpty { reserves.append(host) }
        members.append(host)
    }

    /// Whether etcd allows a member to be removed. It refuses if the remaining live members would be no majority
    /// (`--strict-reconfig-check`).
    func releases(_ host: Int, where isAlive: (Int) -> Bool) -> Bool {
        guard voters.contains(host), isAlive(host) else { return true }
        if voters == [host] { return reserves.contains(where: isAlive) }
        let living = voters.count { $0 != host && isAlive($0) }
        return living >= (voters.count - 1) / 2 + 1
    }

    /// Moves the role of the only voter to a reserve, as `k8s remove-node` does first.
    mutating func handOver(from host: Int, where isAlive: (Int) -> Bool) {
        guard voters == [host], isAlive(host), let successor = reserves.first(where: isAlive) else { return }
        reserves.removeAll { $0 == successor }
        leader = successor
    }

    /// Does what dqlite's leader does at intervals (`RolesChanges.Adjust` of go-dqlite).
    mutating func adjustRoles(where isAlive: (Int) -> Bool) {
        guard hasRoles, let leader else { return }
        guard members.count >= Self.votes else {
            reserves = members.filter { $0 != leader }
            return
        }
        while voters.count(where: isAlive) < Self.votes, let next = reserves.firstIndex(where: isAlive) {
            reserves.remove(at: next)
        }
        while voters.count > Self.votes, let dead = voters.first(where: { !isAlive($0) }) { reserves.append(dead) }
    }

    mutating func remove(_ host: Int) {
        members.removeAll { $0 == host }
        reserves.removeAll { $0 == host }
        learners.removeAll { $0 == host }
        if leader == host { leader = nil }
    }

    /// Hands leadership to a live member, preferably the given one.
    mutating func moveLeader(to wanted: Int?, where isAlive: (Int) -> Bool) {
        let others = voters.filter { $0 != leader && isAlive($0) }
        leader = others.first { $0 == wanted } ?? others.first ?? leader
    }

    /// Elects another leader if the last one is gone.
    mutating func electLeader(where isAlive: (Int) -> Bool) {
        guard hasQuorum(where: isAlive) else {
            leader = nil
            return
        }
        if let leader, isAlive(leader) { return }
        leader = voters.first(where: isAlive)
    }
}

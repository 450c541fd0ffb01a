/// A model of a site's etcd: its members, its leader and its quorum.
struct SimulatedEtcd {
    /// The voting members, in the order in which they joined.
    private(set) var members: [Int] = []
    /// Members that have yet to catch up, and have no vote. As in etcd, there is one at a time.
    private(set) var learners: [Int] = []
    private(set) var leader: Int?
    /// The number in each host's latest member ID. A host that rejoins gets a new one.
    private(set) var numbers: [Int: Int] = [:]

    var majority: Int { members.count / 2 + 1 }

    func hasQuorum(where isAlive: (Int) -> Bool) -> Bool {
        guard !members.isEmpty else { return false }
        var living = 0
        for member in members where isAlive(member) { living += 1 }
        return living >= majority
    }

    /// Returns why a host cannot become a learner. etcd admits none while it cannot reach one of its voters
    /// (`--strict-reconfig-check`).
    func joinError(of host: Int, where isAlive: (Int) -> Bool) -> String? {
        if members.contains(host) || learners.contains(host) { return nil }
        if !learners.isEmpty { return "too many learner members in cluster" }
        return members.allSatisfy(isAlive) ? nil : "unhealthy cluster"
    }

    mutating func addLearner(_ host: Int) {
        guard !members.contains(host), !learners.contains(host) else { return }
        learners.append(host)
        numbers[host] = (numbers.values.max() ?? 0) + 1
    }

    /// Makes a host a voting member.
    mutating func promote(_ host: Int) {
        addLearner(host)
        learners.removeAll { $0 == host }
        if !members.contains(host) { members.append(host) }
    }

    /// Whether etcd allows a member to be removed. It refuses if the remaining live members would be no majority
    /// (`--strict-reconfig-check`).
    func releases(_ host: Int, where isAlive: (Int) -> Bool) -> Bool {
        guard members.contains(host), isAlive(host) else { return true }
        let living = members.count { $0 != host && isAlive($0) }
        return living >= (members.count - 1) / 2 + 1
    }

    mutating func remove(_ host: Int) {
        members.removeAll { $0 == host }
        learners.removeAll { $0 == host }
        if leader == host { leader = nil }
    }

    /// Hands leadership to a live member, preferably the given one.
    mutating func moveLeader(to wanted: Int?, where isAlive: (Int) -> Bool) {
        let others = members.filter { $0 != leader && isAlive($0) }
        leader = others.first { $0 == wanted } ?? others.first ?? leader
    }

    /// Elects another leader if the last one is gone.
    mutating func electLeader(where isAlive: (Int) -> Bool) {
        guard hasQuorum(where: isAlive) else {
            leader = nil
            return
        }
        if let leader, isAlive(leader) { return }
        leader = members.first(where: isAlive)
    }
}

import CorbelAPI
import HubSync

/// A local hub that follows a changing control plane over five hosts, with `HubMembership` and `HubPlacement`.
struct HubMembersModel: ServiceModel {
    static let interval = Duration.seconds(5)
    static let phases = (faults: Duration.seconds(2400), calm: Duration.seconds(600))

    private struct Host {
        let name: String
        var placement: HubPlacement
        /// The ID of the member whose data the host has.
        var data: String?
        var downUntil: Timestamp

        var address: String { "192.0.2.\(name)" }
    }

    private var hosts: [Host]
    private var cluster = EdgeCluster(namespace: HubPlacement.project, name: "shop")
    private var members: [HubMembership.Member] = []
    private var lastID = 0

    private var voters: [HubMembership.Member] { members.filter { !$0.isLearner } }

    init(_ run: inout ServiceRun) {
        let now = run.now
        hosts = (1...5).map {
            Host(name: "\($0)", placement: HubPlacement(role: $0 == 1 ? .first : .client), downUntil: now)
        }
        cluster.owner = .site
        setControlPlane(["1"])
    }

    private mutating func setControlPlane(_ names: [String]) {
        cluster.spec = ["pools": [["name": "main", "role": "control-plane", "hosts": JSONValue(names)]]]
        cluster.controlPlaneMembers = names
    }

    mutating func injectFault(_ run: inout ServiceRun) {
        guard run.rng.bool(probability: 0.08), let index = run.rng.pick(Array(hosts.indices)) else { return }
        let (kind, host, names) = (run.rng.fraction(), hosts[index], cluster.controlPlaneMembers)
        if kind < 0.4 {
            run.log("\(host.name) loses power")
            hosts[index].downUntil = run.end(after: .seconds(10) ... .seconds(200))
        } else if kind < 0.55 {
            // Nothing but a recovery by hand survives the loss of a majority's data.
            guard voters.count(where: { $0.name != host.name && self.host(of: $0) != nil }) > voters.count / 2 else {
                return
            }
            run.log("\(host.name) loses the hub's data")
            hosts[index].data = nil
        } else if !members.isEmpty, names.count > 1 || names != [host.name] {
            setControlPlane(names.contains(host.name) ? names.filter { $0 != host.name } : names + [host.name])
            run.log("the control plane is \(cluster.controlPlaneMembers)")
        }
    }

    mutating func step(_ run: inout ServiceRun) {
        for index in hosts.indices where hosts[index].downUntil <= run.now && run.rng.bool(probability: 0.7) {
            act(on: index, &run)
        }
        let intact = voters.count { host(of: $0) != nil }
        run.require(
            members.isEmpty || intact > voters.count / 2, "a majority of the hub's members has its data",
            "\(intact) of \(voters.count) have it")
        run.require(members.count - voters.count <= 1, "the hub gains one member at a time", "\(members)")
    }

    private mutating func act(on index: Int, _ run: inout ServiceRun) {
        let host = hosts[index]
        if host.placement.role == .migrating {
            run.require(members.isEmpty, "a hub has one store", "\(host.name) starts another")
            members = [.init(id: "0", name: host.name, address: host.address, isLearner: false)]
            (hosts[index].data, hosts[index].placement.role) = ("0", .voter)
            return
        }
        let serving = hosts.filter { serves($0, at: run.now) }
        guard let hub = serving.first(where: { $0.name == host.name }) ?? run.rng.pick(serving) else { return }
        let registered = hosts.map { host -> EdgeHost in
            var object = EdgeHost(namespace: HubPlacement.project, name: host.name)
            (object.address, object.consumerCluster) = (host.address, cluster.name)
            return object
        }
        var (response, change) = HubMembership(own: hub.name, members: members, hosts: registered, clusters: [cluster])
            .decide(for: host.name, hasData: host.data != nil, hasAllBlobs: run.rng.bool(probability: 0.8))
        if let change, perform(change, &run) { response.confirm(change) }
        hosts[index].placement = host.placement.following(response)
        switch hosts[index].placement.role {
        case .client, .candidate: hosts[index].data = nil
        case .learner:
            guard let new = members.firstIndex(where: { $0.address == host.address && $0.name.isEmpty }) else { return }
            (members[new].name, hosts[index].data) = (host.name, members[new].id)
        case .first, .migrating, .voter, .recovering: break
        }
    }

    /// Changes the members, and returns `false` if etcd would refuse it.
    private mutating func perform(_ change: HubMembership.Change, _ run: inout ServiceRun) -> Bool {
        var next = members
        switch change {
        case .addLearner(let address):
            lastID += 1
            next.append(.init(id: "\(lastID)", name: "", address: address, isLearner: true))
        case .promote(let id): for index in next.indices where next[index].id == id { next[index].isLearner = false }
        case .remove(let id): next.removeAll { $0.id == id }
        }
        guard hasQuorum(next, at: run.now) else { return false }
        run.log("the hub's etcd: \(change)")
        members = next
        return true
    }

    private func host(of member: HubMembership.Member) -> Host? { hosts.first { $0.data == member.id } }

    private func hasQuorum(_ members: [HubMembership.Member], at now: Timestamp) -> Bool {
        let voters = members.filter { !$0.isLearner }
        return voters.count { host(of: $0).map { $0.downUntil <= now } ?? false } > voters.count / 2
    }

    private func serves(_ host: Host, at now: Timestamp) -> Bool {
        guard host.downUntil <= now, host.placement.runsHub else { return false }
        return host.placement.role == .first || voters.contains { $0.id == host.data } && hasQuorum(members, at: now)
    }

    func disorder(_ run: ServiceRun) -> String? {
        let (wanted, hubs) = (cluster.controlPlaneMembers.sorted(), hosts.filter { $0.placement.runsHub }.map(\.name))
        let isSettled = members.map(\.name).sorted() == wanted && hubs == wanted
        return isSettled ? nil : "the control plane is \(wanted), \(hubs) run the hub, and its etcd has \(members)"
    }
}

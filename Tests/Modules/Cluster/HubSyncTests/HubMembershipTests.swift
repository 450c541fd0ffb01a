import CorbelAPI
import HubSync
import Testing

struct HubMembershipTests {
    /// Hosts are named by digits, and the hub on 1 decides. A member `2L` is a learner, and `2?` has yet to start.
    struct Row: Sendable {
        var members: String
        var controlPlane = "1 2 3"
        var lost: [String] = []
        var owner = ClusterOwner.site
        var host: String
        var hasData = true
        var hasAllBlobs = true
        var role: HubPlacement.Role
        var change: HubMembership.Change?
    }

    static let rows: [Row] = [
        Row(members: "", owner: .hub, host: "1", role: .first),
        Row(members: "", host: "1", role: .migrating),
        Row(members: "", host: "2", role: .client),
        Row(members: "1", host: "2", hasData: false, role: .candidate, change: .addLearner(address: "192.0.2.2")),
        Row(members: "1", host: "2", role: .candidate),
        Row(members: "1 2?", host: "3", hasData: false, role: .candidate),
        Row(members: "1 2?", host: "2", hasData: false, role: .learner),
        Row(members: "1 4?", host: "4", hasData: false, role: .client),
        Row(members: "1 4L", controlPlane: "2", host: "2", hasData: false, role: .candidate, change: .remove(id: "4")),
        Row(members: "1 2?", host: "1", role: .voter),
        Row(members: "1 2L", host: "2", role: .learner, change: .promote(id: "2")),
        Row(members: "1 2 3", host: "2", hasData: false, role: .candidate, change: .remove(id: "2")),
        Row(members: "1 2 4", host: "1", role: .voter, change: .remove(id: "4")),
        Row(members: "1 2 4", host: "1", hasAllBlobs: false, role: .voter),
        Row(members: "1 2 4", host: "2", role: .voter),
        Row(members: "1 2 4", owner: .hub, host: "1", role: .voter),
        Row(members: "1", controlPlane: "2", host: "1", role: .voter),
        // After a restore, and after a spare has taken over.
        Row(members: "1 2 3", controlPlane: "1", host: "1", role: .voter),
        Row(members: "1 2 3", controlPlane: "1", lost: ["3"], host: "1", role: .voter, change: .remove(id: "3")),
        Row(members: "1 2 3", controlPlane: "1 2 4", host: "1", role: .voter, change: .remove(id: "3")),
    ]

    @Test(arguments: rows) func membersFollowTheControlPlane(row: Row) {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = ["pools": [["name": "main", "role": "control-plane", "hosts": ["1", "2", "3"]]]]
        cluster.pendingReset = row.lost
        cluster.owner = row.owner
        cluster.controlPlaneMembers = row.controlPlane.split(separator: " ").map { String($0) }
        let hosts = (1...4).map { number -> EdgeHost in
            var host = EdgeHost(namespace: "default", name: "\(number)")
            host.address = "192.0.2.\(number)"
            host.consumerCluster = "shop"
            return host
        }
        let members = row.members.split(separator: " ").map { word -> HubMembership.Member in
            let id = String(word.prefix(1))
            return .init(id: id, name: word.last == "?" ? "" : id, address: "192.0.2.\(id)", isLearner: word.count > 1)
        }
        let (placement, change) = HubMembership(own: "1", members: members, hosts: hosts, clusters: [cluster])
            .decide(for: row.host, hasData: row.hasData, hasAllBlobs: row.hasAllBlobs)
        #expect(placement.role == row.role)
        #expect(change == row.change)
        // etcd's CA goes with this field.
        let joins = row.role == .learner && !row.hasData
        let expected: String? = joins ? "1=https://192.0.2.1:7450,2=https://192.0.2.2:7450" : nil
        #expect(placement.initialCluster == expected)
        var confirmed = placement
        if let change { confirmed.confirm(change) }
        #expect(confirmed.role == (change == .promote(id: "2") ? .voter : row.role))
    }

    /// The saved role, the hub's, and the result.
    static let transitions: [[HubPlacement.Role]] = [
        [.first, .migrating, .migrating], [.first, .client, .first], [.migrating, .candidate, .migrating],
        [.voter, .recovering, .voter], [.client, .first, .client], [.voter, .client, .client],
    ]

    @Test(arguments: transitions) func noResponseDiscardsOrDuplicatesTheStore(roles: [HubPlacement.Role]) {
        var response = HubPlacement(role: roles[1])
        response.storeCAKey = "secret"
        response.recoveryKey = "secret"
        #expect(HubPlacement(role: roles[0]).following(response) == HubPlacement(role: roles[2]))
    }
}

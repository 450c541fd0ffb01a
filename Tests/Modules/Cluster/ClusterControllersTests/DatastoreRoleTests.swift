import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@testable import ClusterControllers

@Suite struct DatastoreRoleTests {
    @Test("The report of a new leader overrides the last one of a leader that is down")
    func prefersHealthyLeader() {
        var world = TestWorld.running()
        for (host, role) in [("a", "Voter"), ("b", "Spare")] {
            let first: JSONValue = ["id": "a", "role": .string(role)]
            let report: JSONValue = [
                "id": .string(host), "role": "Voter", "leader": true, "healthy": true, "members": [first],
            ]
            world.site.change(HostMachine.self, "edge-\(host)") { $0.datastore = DatastoreStatus(json: report) }
        }
        world.powerOff("a")
        let scope = ClusterScope(world.site.snapshot, namespace: world.clusterAtSite.namespace, name: "edge")
        #expect(scope.datastoreLeader == "b")
        let role = scope.memberDetails.first?.datastoreRole
        #expect(role == DatastoreStatus.Role.spare)
    }
}

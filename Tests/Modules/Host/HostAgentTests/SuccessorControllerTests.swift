import CorbelAPI
import Testing

@testable import HostAgent

@Suite("Hosts that return after a restore")
struct SuccessorControllerTests {
    @Test(
        "A host leaves only for a later cluster that it is not a member of",
        arguments: [("lost", 2, true), ("replaced", 2, true), ("lost", 3, false), ("member", 0, false)])
    func recognizesSuccessor(host: String, epoch: Int, leaves: Bool) {
        var cluster = EdgeCluster(namespace: "default", name: "edge")
        cluster.members = ["member"]
        #expect(SuccessorController.restore(of: cluster, without: host, epoch: epoch) == nil)
        cluster.restoredFrom = RestorePoint(json: ["id": "r", "epoch": 3, "lostHosts": ["lost"]])
        #expect(SuccessorController.restore(of: cluster, without: host, epoch: epoch) == (leaves ? "r" : nil))
    }
}

import Disruption
import Testing

@Suite struct RedundancyTests {
    @Test("A datastore is fault-tolerant exactly if its quorum survives the loss of a voter", arguments: 1...7)
    func agreesWithQuorum(voters: Int) {
        #expect((Redundancy(voters: voters) == .faultTolerant) == DatastoreQuorum.isMet(by: voters - 1, of: voters))
    }

    @Test(
        "A control plane never gives up fault tolerance, and without it is resized before an update",
        arguments: [
            (1, 1, false, false), (1, 3, false, true), (2, 1, false, true), (2, 3, false, true), (3, 1, true, false),
            (3, 5, false, false), (5, 3, false, false),
        ])
    func classifiesResize(size: Int, desiredSize: Int, isLost: Bool, requiresResize: Bool) {
        #expect(Redundancy.isLost(from: size, to: desiredSize) == isLost)
        #expect(Redundancy.requiresResize(from: size, to: desiredSize) == requiresResize)
    }
}

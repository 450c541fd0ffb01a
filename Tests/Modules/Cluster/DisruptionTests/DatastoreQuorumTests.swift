import Testing

@testable import Disruption

@Suite("Members without a vote")
struct DatastoreQuorumTests {
    @Test("The only voter leaves only if it can hand over its role", arguments: [true, false], [true, false])
    func protectsOnlyVoter(voter: Bool, spare: Bool) {
        let quorum = DatastoreQuorum(
            voters: [.init(host: "a", isHealthy: voter)], reserves: [.init(host: "b", isHealthy: spare)])
        #expect(quorum.survivesRemoval(of: "a") == (voter && spare))
        #expect(quorum.isMet == voter)
        #expect(quorum.redundancy == .single)
        #expect(quorum.lossMessage(of: "removing", host: "a").hasPrefix("removing a would lose dqlite's data"))
    }
}

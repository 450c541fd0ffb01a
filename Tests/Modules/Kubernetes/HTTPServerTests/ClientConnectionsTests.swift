import Logging
import Testing

@testable import HTTPServer

@Suite("Connections of a client")
struct ClientConnectionsTests {
    @Test(
        "An address gets half of the connections, and a user a sixteenth; one that closes makes room for another",
        arguments: [(nil, 16), ("ada", 2)] as [(String?, Int)])
    func limitsConnectionsPerClient(user: String?, limit: Int) {
        let connections = ClientConnections(limit: 32, logger: Logger(label: "test"))
        let client = MemoryBudget.Client(user: user, source: "192.0.2.1")
        #expect((0..<20).count { _ in connections.add(client) } == limit)
        #expect(connections.add(MemoryBudget.Client(user: "ben", source: "192.0.2.1")))
        connections.remove(client)
        #expect(connections.add(client))
        #expect(!connections.add(client))
    }

    @Test("Addresses that open as many connections as they can leave some free for others")
    func leavesConnectionsForOtherAddresses() {
        let connections = ClientConnections(limit: 30, logger: Logger(label: "test"))
        let clients = (1...3).map { MemoryBudget.Client(user: nil, source: "192.0.2.\($0)") }
        var open = [0, 0]
        for _ in 0..<30 {
            for index in open.indices where connections.add(clients[index]) { open[index] += 1 }
        }
        #expect(open == [10, 10])
        #expect(connections.add(clients[2]))
    }
}

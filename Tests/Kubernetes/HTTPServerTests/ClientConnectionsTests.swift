import Logging
import Testing

@testable import HTTPServer

@Suite("Connections of a client")
struct ClientConnectionsTests {
    @Test(
        "An address gets half of the connections, and a user a sixteenth; one that closes makes room for another",
        arguments: [(nil, 16), ("ada", 2)] as [(String?, Int)])
    func limits(user: String?, limit: Int) {
        let connections = ClientConnections(limit: 32, logger: Logger(label: "test"))
        let client = RequestBudget.Client(user: user, source: "192.0.2.1")
        #expect((0..<20).count { _ in connections.add(client) } == limit)
        #expect(connections.add(RequestBudget.Client(user: "ben", source: "192.0.2.1")))
        connections.remove(client)
        #expect(connections.add(client))
        #expect(!connections.add(client))
    }

    @Test("However many addresses take what they can get, connections stay free for others")
    func addresses() {
        let connections = ClientConnections(limit: 30, logger: Logger(label: "test"))
        let clients = (1...3).map { RequestBudget.Client(user: nil, source: "192.0.2.\($0)") }
        var open = [0, 0]
        for _ in 0..<30 {
            for index in open.indices where connections.add(clients[index]) { open[index] += 1 }
        }
        #expect(open == [10, 10])
        #expect(connections.add(clients[2]))
    }
}

import Logging
import NIOCore
import NIOEmbedded
import Testing

@testable import HTTPServer

@Suite("Connections without TLS")
struct PlaintextChannelTests {
    @Test("A connection that a cancelled server has accepted and never handles does not crash the process")
    func survivesDroppedConnection() throws {
        let channel = EmbeddedChannel()
        _ = try PlaintextChannel { _, _, _ in }.setup(channel: channel, logger: Logger(label: "test")).wait()
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        #expect(try channel.finish().isClean)
    }
}

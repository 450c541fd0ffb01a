import NIOCore
import NIOEmbedded
import Testing

@testable import HTTPServer

@Suite("Stalled clients")
struct StalledClientHandlerTests {
    private func channel() throws -> EmbeddedChannel {
        let channel = EmbeddedChannel(handler: StalledClientHandler(timeout: .seconds(60)))
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        return channel
    }

    private func setWritable(_ isWritable: Bool, _ channel: EmbeddedChannel) {
        channel.isWritable = isWritable
        channel.pipeline.fireChannelWritabilityChanged()
    }

    @Test("A connection is closed after a client has read nothing for a minute, and not before")
    func closesAfterTimeout() throws {
        let channel = try channel()
        setWritable(false, channel)
        channel.embeddedEventLoop.advanceTime(by: .seconds(59))
        #expect(channel.isActive)
        channel.embeddedEventLoop.advanceTime(by: .seconds(1))
        #expect(!channel.isActive)
    }

    @Test("A client that reads occasionally gets the full time again")
    func progressRestartsTimeout() throws {
        let channel = try channel()
        for _ in 0..<5 {
            setWritable(false, channel)
            channel.embeddedEventLoop.advanceTime(by: .seconds(50))
            setWritable(true, channel)
        }
        channel.embeddedEventLoop.advanceTime(by: .hours(1))
        #expect(channel.isActive)
    }

    @Test("A connection is closed when its client disconnects")
    func closesOnDisconnect() throws {
        let channel = try channel()
        channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        #expect(!channel.isActive)
    }
}

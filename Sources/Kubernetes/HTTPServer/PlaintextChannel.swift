import HummingbirdCore
import Logging
import NIOCore

/// The connections of a port without TLS, on which Hummingbird speaks HTTP/1.1.
struct PlaintextChannel: ServerChildChannel {
    private let http1: HTTP1Channel

    /// - Parameter http1: Answers the requests.
    init(http1: @escaping HTTPChannelHandler.Responder) {
        self.http1 = HTTP1Channel(responder: http1, configuration: FrontChannel.http1)
    }

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<HTTP1Channel.Value> {
        http1.setup(channel: channel, logger: logger).map { connection in
            // A server that is cancelled drops the connections that it has accepted and not yet handled, and SwiftNIO
            // ends the process if one is released while it is open. With TLS, a connection is set up after its channel
            // has become active, and then SwiftNIO itself keeps it until the channel is closed.
            channel.closeFuture.whenComplete { _ in withExtendedLifetime(connection) {} }
            return connection
        }
    }

    func handle(value: HTTP1Channel.Value, logger: Logger) async { await http1.handle(value: value, logger: logger) }
}

import HummingbirdCore
import Logging
import NIOCore

/// Sets up and serves the connections of a port without TLS. Only HTTP/1.1 is supported.
struct PlaintextChannel: ServerChildChannel {
    private let http1: HTTP1Channel

    /// - Parameter http1: Handles the requests.
    init(http1: @escaping HTTPChannelHandler.Responder) {
        self.http1 = HTTP1Channel(responder: http1, configuration: TLSChannel.http1Configuration)
    }

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<HTTP1Channel.Value> {
        http1.setup(channel: channel, logger: logger).map { connection in
            // A server that is cancelled drops the connections that it has accepted and not yet handled, and SwiftNIO
            // traps if a connection is released while it is open. With TLS, a connection is set up after its channel
            // has become active, and then SwiftNIO itself keeps it until the channel is closed.
            channel.closeFuture.whenComplete { _ in withExtendedLifetime(connection) {} }
            return connection
        }
    }

    func handle(value: HTTP1Channel.Value, logger: Logger) async { await http1.handle(value: value, logger: logger) }
}

import NIOCore

/// Closes the HTTP/1.1 connection of a client that has gone or no longer accepts data.
///
/// Data written to a client waits until the client reads it. A client that reads nothing would hold its watch, and the
/// data queued for it, until the watch ends. Instead, its connection is closed after `timeout`.
final class StalledClientHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = Never

    private let timeout: TimeAmount
    private var scheduledClose: Scheduled<Void>?

    init(timeout: TimeAmount) { self.timeout = timeout }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable {
            cancelClose()
        } else if scheduledClose == nil {
            let channel = context.channel
            scheduledClose = context.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
        }
        context.fireChannelWritabilityChanged()
    }

    /// A client that closes its side of the connection has gone.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { context.close(promise: nil) }
        context.fireUserInboundEventTriggered(event)
    }

    func channelInactive(context: ChannelHandlerContext) {
        cancelClose()
        context.fireChannelInactive()
    }

    func handlerRemoved(context: ChannelHandlerContext) { cancelClose() }

    private func cancelClose() {
        scheduledClose?.cancel()
        scheduledClose = nil
    }
}

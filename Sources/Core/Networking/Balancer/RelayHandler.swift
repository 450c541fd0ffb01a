import NIOCore

/// One side of a relayed connection. Forwards what its channel receives to its partner, which runs on the same event
/// loop.
///
/// | event at this side | what the partner does |
/// |---|---|
/// | bytes arrive | sends them |
/// | the input ends | closes its output, after sending what is pending |
/// | the channel closes | closes, after sending what is pending |
/// | it becomes writable | resumes reading |
///
/// A side reads only while its partner is writable, so a slow receiver throttles its client instead of filling
/// memory. Until the two are joined and the partner's channel is active, a side does not read. Data that arrives
/// anyway, because the peer closed the connection, is buffered.
final class RelayHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private var context: ChannelHandlerContext?
    private var joined: RelayHandler?
    private var isUp = false
    private var early: [ByteBuffer] = []
    private var wantsToRead = false
    private var hasInputEnded = false

    /// Joins the two sides of a connection. Must be called on the event loop of both channels.
    static func join(_ one: RelayHandler, _ other: RelayHandler) {
        one.joined = other
        other.joined = one
        one.catchUp()
        other.catchUp()
    }

    /// The other side, once its channel is active: a channel that was just accepted may not be active yet.
    private var partner: RelayHandler? { joined.flatMap { $0.isUp ? $0 : nil } }

    /// Forwards what arrived before there was a partner.
    private func catchUp() {
        guard let partner else { return }
        for bytes in early { partner.send(bytes) }
        early = []
        partner.flush()
        if hasInputEnded { partner.endOutput() }
        resumeReading()
    }

    // MARK: Called by the partner

    private var canSend: Bool { context?.channel.isWritable ?? false }

    private func send(_ bytes: ByteBuffer) { context?.write(wrapOutboundOut(bytes), promise: nil) }

    private func flush() { context?.flush() }

    private func resumeReading() {
        guard wantsToRead, let context, let partner, partner.canSend else { return }
        wantsToRead = false
        context.read()
    }

    private func endOutput() { afterSending { $0.close(mode: .output, promise: nil) } }

    private func closeWhenSent() { afterSending { $0.close(promise: nil) } }

    /// Closing a channel drops its pending writes, and so does closing its output once its input has ended. Both
    /// therefore wait for an empty write to complete.
    private func afterSending(_ act: @escaping @Sendable (any Channel) -> Void) {
        guard let context else { return }
        let channel = context.channel
        context.writeAndFlush(wrapOutboundOut(ByteBuffer())).whenComplete { _ in act(channel) }
    }

    // MARK: Called by the channel

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        isUp = context.channel.isActive
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        joined = nil
    }

    func channelActive(context: ChannelHandlerContext) {
        isUp = true
        joined?.catchUp()
        context.fireChannelActive()
    }

    func read(context: ChannelHandlerContext) {
        wantsToRead = true
        resumeReading()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        if let partner { partner.send(bytes) } else { early.append(bytes) }
    }

    func channelReadComplete(context: ChannelHandlerContext) { partner?.flush() }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { partner?.resumeReading() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event as? ChannelEvent == .inputClosed else { return context.fireUserInboundEventTriggered(event) }
        hasInputEnded = true
        partner?.endOutput()
    }

    func channelInactive(context: ChannelHandlerContext) {
        joined?.closeWhenSent()
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}

import APIServer
import CorbelAPI
import HTTPTypes
import Hummingbird
import NIOCore
import NIOHPACK

/// The context of an HTTP/1.1 request: its connection.
struct HTTP1Context: InitializableFromSource, Sendable {
    typealias Source = ApplicationRequestContextSource

    let channel: any Channel

    init(source: ApplicationRequestContextSource) { channel = source.channel }
}

/// Answers HTTP/1.1 requests, which Hummingbird parses.
struct HTTP1Responder: HTTPResponder {
    let responder: FrontResponder
    let bodyLimit: Int
    let budget: RequestBudget
    let responses: RequestBudget
    let isPlaintext: Bool

    /// The time within which a body must arrive, as over HTTP/2.
    private static let arrival = TimeAmount.minutes(10)

    func respond(to request: Request, context: HTTP1Context) async throws -> Response {
        let peer = try await peer(of: context.channel)
        let head = FrontRequest(
            method: request.method.rawValue, target: request.head.path ?? "/",
            fields: HPACKHeaders(request.headers.map { ($0.name.canonicalName, $0.value) }), source: peer.source,
            certificate: peer.certificate)
        let share = budget.share(for: peer.client)
        // The request stays in memory until its response has been created.
        defer { withExtendedLifetime(share) {} }
        var answer = try await responder.answer(to: head) { try await body(of: request, head, share) }
        let room = responses.share(for: peer.client)
        // A connection has one response at a time, so only long ones need room.
        if request.method != .head, case .document(let document) = answer, !document.isOnePiece,
            !room.takeResponse(document.body.count)
        {
            answer = .failure(.noRoomForResponse(isRead: request.method == .get))
        }
        let response = response(to: answer, in: room, over: context.channel)
        return request.method == .head ? response.createHeadResponse() : response
    }

    private func peer(of channel: any Channel) async throws -> Peer {
        if isPlaintext { return Peer(source: channel.remoteAddress?.ipAddress ?? "") }
        return try await channel.pipeline.handler(type: PeerHandler.self).map { $0.peer }.get()
    }

    private func body(
        of request: Request, _ head: FrontRequest, _ share: RequestBudget.Share
    ) async throws -> [UInt8] {
        // A request without a body reserves nothing, as over HTTP/2, so that health checks always get through.
        if request.announcesBody, !share.take(head.fields.size) { throw StatusError.noRoomForBody }
        let began = NIODeadline.now()
        var body: [UInt8] = []
        // The connection's own timeout covers a client that sends nothing at all.
        for try await piece in request.body {
            guard NIODeadline.now() - began < Self.arrival else {
                throw StatusError(.timeout, "the body of the request took too long to arrive")
            }
            guard body.count + piece.readableBytes <= bodyLimit else { throw StatusError.tooLongBody(limit: bodyLimit) }
            guard share.take(piece.readableBytes) else { throw StatusError.noRoomForBody }
            body += piece.readableBytesView
        }
        return body
    }

    /// - Parameter room: The response's share of the budget, taken until the response is sent.
    private func response(
        to answer: APIResponse, in room: RequestBudget.Share, over channel: any Channel
    ) -> Response {
        let head = ResponseHead(answer)
        var response = Response(
            status: HTTPResponse.Status(code: head.status),
            body: body(of: answer, length: head.length, in: room, over: channel))
        for field in head.fields {
            guard let name = HTTPField.Name(field.name) else { continue }
            response.headers.append(HTTPField(name: name, value: field.value))
        }
        return response
    }

    private func body(
        of answer: APIResponse, length: Int?, in room: RequestBudget.Share, over channel: any Channel
    ) -> ResponseBody {
        // The connection of a client that takes a minute for one piece is closed.
        if case .document(let document) = answer, document.isOnePiece {
            return ResponseBody(byteBuffer: ByteBuffer(bytes: document.body))
        }
        return ResponseBody(contentLength: length) { writer in
            defer { withExtendedLifetime(room) {} }
            // If this throws, the response is cut off, so that the client does not take it for complete.
            try await answer.sendBody(to: BodyWriter(writer, over: channel))
            try await writer.finish(nil)
        }
    }
}

private final class BodyWriter: ResponseChunkWriter {
    private var writer: any ResponseBodyWriter
    private let channel: any Channel

    init(_ writer: any ResponseBodyWriter, over channel: any Channel) {
        self.writer = writer
        self.channel = channel
    }

    func write(_ piece: ByteBuffer) async throws { try await writer.write(piece) }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) {
        channel.closeFuture.whenComplete { _ in body() }
    }
}

extension Request {
    /// Whether there is a body to wait for (RFC 9112, section 6.3).
    fileprivate var announcesBody: Bool {
        headers[.transferEncoding] != nil || headers[.contentLength] ?? "0" != "0"
    }
}

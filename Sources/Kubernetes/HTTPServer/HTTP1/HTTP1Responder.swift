import APIServer
import CorbelAPI
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import NIOHPACK
import NIOHTTP1
import Networking

import struct Effects.ByteConnection
import struct Effects.HTTPRequest

/// Handles the HTTP/1.1 requests that Hummingbird has parsed.
struct HTTP1Responder: Sendable {
    /// Ends the connection. It replaces an `HTTPParserError` once a response has started, for which Hummingbird would
    /// send a second response.
    private struct ResponseAborted: Error {}

    let responder: AuthenticatingResponder
    let bodyLimit: Int
    let requestBudget: MemoryBudget
    let responseBudget: MemoryBudget
    let isPlaintext: Bool
    let logger: Logger

    /// The time within which a body must arrive, as over HTTP/2.
    private static let bodyTimeout = TimeAmount.minutes(10)

    /// Writes the response to a request.
    ///
    /// - Throws: `HTTPParserError` for a malformed body, which Hummingbird turns into a 400 response.
    func respond(to request: Request, with writer: consuming ResponseWriter, on channel: any Channel) async throws {
        var response: Response
        do {
            guard let made = try await makeResponse(to: request, on: channel) else { throw ResponseAborted() }
            response = made
        } catch let error as ResponseAborted {
            throw error
        } catch let error as HTTPParserError {
            throw error
        } catch {
            logger.debug("cannot handle request", metadata: ["error": "\(error)"])
            response = Response(status: .internalServerError)
        }
        response.headers[.date] = HTTPDate.now
        // SwiftNIO parses nothing after a request for another protocol.
        if request.isUpgrade { response.headers[.connection] = "close" }
        if response.status != .noContent { response.headers[.server] = HTTPServer.name }
        do {
            try await writer.write(response: response.head, body: response.body)
        } catch is HTTPParserError {
            throw ResponseAborted()
        }
    }

    /// Returns `nil` if the connection has been served in another protocol.
    private func makeResponse(to request: Request, on channel: any Channel) async throws -> Response? {
        let peer = try await peer(of: channel)
        var fields = HPACKHeaders(request.headers.map { ($0.name.canonicalName, $0.value) })
        fields.add(name: ":authority", value: request.head.authority ?? "")
        let head = RequestHead(
            method: request.method.rawValue, target: request.head.path ?? "/",
            fields: fields, source: peer.source,
            certificate: peer.certificate, isUpgrade: request.isUpgrade && !isPlaintext)
        let reservation = requestBudget.reservation(for: peer.client)
        // The request stays in memory until its response has been created.
        defer { withExtendedLifetime(reservation) {} }
        var streamedBody: APIRequest.StreamedBody?
        if request.hasBody, RequestHead.isStreamed(head.target, head.fields) {
            streamedBody = { [reader = HTTP1StreamedBody(request.body)] in try await reader.next() }
        }
        var apiResponse = try await responder.respond(
            to: head, streamedBody: streamedBody, readBody: { try await body(of: request, head, reservation) })
        if case .document(let document) = apiResponse, let serve = document.upgrade {
            try? await upgrade(channel, with: document.fields, serve)
            return nil
        }
        let responseReservation = responseBudget.reservation(for: peer.client)
        // A connection has one response at a time, so only long ones need a reservation.
        if request.method != .head, case .document(let document) = apiResponse, !document.isSingleChunk,
            !responseReservation.reserveResponse(document.body.count)
        {
            apiResponse = .failure(.responseBudgetExhausted(isRead: request.method == .get))
        }
        let response = httpResponse(for: apiResponse, holding: responseReservation, over: channel)
        return request.method == .head ? response.createHeadResponse() : response
    }

    private func upgrade(
        _ channel: any Channel, with fields: [(name: String, value: String)],
        _ serve: (ByteConnection) async throws -> Void
    ) async throws {
        let connection = try await channel.eventLoop.submit {
            let peer = try channel.pipeline.syncOperations.handler(type: PeerHandler.self)
            return try ProtocolUpgrade.takeOver(channel, at: .after(peer))
        }.get()
        let headers = ([("connection", "Upgrade")] + fields).map { Effects.HTTPRequest.Header($0.0, $0.1) }
        guard try await connection.send(ProtocolUpgrade.head("HTTP/1.1 101 Switching Protocols", headers)) else {
            return
        }
        try await serve(connection)
    }

    private func peer(of channel: any Channel) async throws -> Peer {
        if isPlaintext { return Peer(source: channel.remoteAddress?.ipAddress ?? "") }
        return try await channel.pipeline.handler(type: PeerHandler.self).map { $0.peer }.get()
    }

    private func body(
        of request: Request, _ head: RequestHead, _ reservation: MemoryBudget.Reservation
    ) async throws -> [UInt8] {
        // A request without a body reserves nothing, as over HTTP/2, so that health checks always get through.
        if request.hasBody, !reservation.reserve(head.fields.size) { throw StatusError.requestBudgetExhausted }
        let start = NIODeadline.now()
        var body: [UInt8] = []
        // The connection's own timeout covers a client that sends nothing at all.
        for try await chunk in request.body {
            guard NIODeadline.now() - start < Self.bodyTimeout else {
                throw StatusError(.timeout, "timed out reading the request body")
            }
            guard body.count + chunk.readableBytes <= bodyLimit else {
                throw StatusError.bodyTooLarge(limit: bodyLimit)
            }
            guard reservation.reserve(chunk.readableBytes) else { throw StatusError.requestBudgetExhausted }
            body += chunk.readableBytesView
        }
        return body
    }

    /// - Parameter reservation: Held until the response is sent.
    private func httpResponse(
        for apiResponse: APIResponse, holding reservation: MemoryBudget.Reservation, over channel: any Channel
    ) -> Response {
        let head = ResponseHead(apiResponse)
        var response = Response(
            status: HTTPResponse.Status(code: head.status),
            body: body(of: apiResponse, length: head.length, holding: reservation, over: channel))
        for field in head.fields {
            guard let name = HTTPField.Name(field.name) else { continue }
            response.headers.append(HTTPField(name: name, value: field.value))
        }
        return response
    }

    private func body(
        of apiResponse: APIResponse, length: Int?, holding reservation: MemoryBudget.Reservation,
        over channel: any Channel
    ) -> ResponseBody {
        // `StalledClientHandler` times each write, so a long document has to be written in chunks.
        if case .document(let document) = apiResponse, document.isSingleChunk {
            return ResponseBody(byteBuffer: ByteBuffer(bytes: document.body))
        }
        return ResponseBody(contentLength: length) { writer in
            defer { withExtendedLifetime(reservation) {} }
            // If this throws, the response is cut off, so that the client does not mistake it for a complete one.
            try await apiResponse.sendBody(to: BodyWriter(writer, over: channel))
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

    func write(_ chunk: ByteBuffer) async throws { try await writer.write(chunk) }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) {
        channel.closeFuture.whenComplete { _ in body() }
    }
}

extension Request {
    fileprivate var isUpgrade: Bool { headers.contains { $0.name.canonicalName == "upgrade" } }

    /// Whether there is a body to wait for (RFC 9112, section 6.3).
    fileprivate var hasBody: Bool {
        headers[.transferEncoding] != nil || headers[.contentLength] ?? "0" != "0"
    }
}

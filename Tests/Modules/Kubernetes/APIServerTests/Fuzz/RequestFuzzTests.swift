import APIMachinery
import APIServer
import CorbelAPI
import ResourceStore
import Testing

/// Discards everything that a watch writes.
private struct Drain: LineWriter {
    func write(_ lines: [[UInt8]]) async throws { try Task.checkCancellation() }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) {}
}

extension APIResponse.Document {
    /// The reason why this response is wrong for any request, or `nil`.
    fileprivate var fault: String? {
        if contentType.hasPrefix(ProtobufBody.mediaType) {
            return body.starts(with: Array("k8s\0".utf8)) ? nil : "no protobuf"
        }
        guard status != 304 else { return nil }
        guard let json = try? JSONValue(parsing: body, limits: JSONLimits(depth: 512, bytes: .max)) else {
            return "no JSON"
        }
        guard status >= 400 else { return nil }
        let error = StatusError(json: json)
        let reason = StatusError.Reason(rawValue: json["reason"]?.stringValue ?? "")
        guard json["kind"] == "Status", json["code"] == JSONValue(status), reason?.code == status else {
            return "a failure without a reason"
        }
        if error.message.isEmpty || error.causes.contains(where: { $0.message.isEmpty }) {
            return "a failure without a message"
        }
        let isFuture = error.causes.contains { $0.reason == "ResourceVersionTooLarge" }
        return status < 500 || isFuture ? nil : "an internal error"
    }
}

@Suite("Random requests")
struct RequestFuzzTests {
    /// Returns the fault in the response to a request. Reads at most the initial events of a watch.
    private func fault(of request: APIRequest, _ server: Server) async throws -> String? {
        switch await server.api.handle(request) {
        case .document(let document):
            guard let fault = document.fault else { return nil }
            return "\(fault) in \(document.status) \(String(decoding: document.body.prefix(600), as: UTF8.self))"
        case .stream(_, let produce):
            return await withTaskGroup(of: String?.self) { group in
                group.addTask {
                    do { try await produce(Drain()) } catch let error as StatusError { return "\(error)" } catch {
                        return nil
                    }
                    return nil
                }
                group.cancelAll()
                return await group.next() ?? nil
            }
        case .content: return "a file"
        }
    }

    @Test("Every request gets a valid response, and all stored objects stay readable")
    func everyRequestGetsValidResponse() async throws {
        let server = try await Server()
        try await FuzzRun.run { rng in
            var generator = RequestGenerator(rng, .hub)
            let request = generator.request()
            guard let fault = try await fault(of: request, server) else { return nil }
            let body = String(decoding: request.body.prefix(2000), as: UTF8.self)
            return "\(fault)\nfor \(request.method) \(request.path) \(request.query) \(request.contentType)\n"
                + "accepting \(request.accept)\n\(body)"
        }
        for definition in ResourceRegistry.hub.definitions {
            let list = await server.send("GET", definition.root + "/" + definition.plural)
            #expect(list.status == 200, "\(definition.plural): \(list.json)")
        }
    }
}

import CorbelAPI

/// A complete list of events with the field names of `events.k8s.io/v1`. It is read, converted and sent page by page,
/// so that only one page is in memory at a time.
struct EventPages: Sendable {
    private static let size = 500

    /// A part of the list, and the token for the next one.
    private struct Page {
        var json: JSONValue
        var token: String?

        /// The name of the field that contains the events: a table has rows.
        var field: String { json["rows"] == nil ? "items" : "rows" }

        var elements: [JSONValue] { json[field]?.arrayValue ?? [] }

        /// The text before the first event.
        var head: [UInt8] {
            var head = json
            head[field] = nil
            return head.encoded.dropLast() + Array(",\"\(field)\":[".utf8)
        }
    }

    let view: EventView

    func respond() async throws -> APIResponse {
        let first = try await page(after: nil)
        guard first.token != nil else { return .json(first.json) }
        return .stream(contentType: "application/json") { writer in
            var page = first
            var text = first.head
            while true {
                text += page.elements.map(\.encoded).joined(separator: [UInt8(ascii: ",")])
                try await writer.write([text])
                guard let token = page.token else { break }
                page = try await self.page(after: token)
                text = page.elements.isEmpty ? [] : [UInt8(ascii: ",")]
            }
            try await writer.write([Array("]}".utf8)])
        }
    }

    private func page(after token: String?) async throws -> Page {
        var request = view.request
        if let token {
            // The token determines the revision to read.
            request.setParameter("resourceVersion", nil)
            request.setParameter("resourceVersionMatch", nil)
            request.setParameter("continue", token)
        } else if request.parameter("resourceVersion") != nil, request.parameter("resourceVersionMatch") == nil {
            // With a limit, a revision alone would mean exactly that one.
            request.setParameter("resourceVersionMatch", "NotOlderThan")
        }
        request.setParameter("limit", String(Self.size))
        guard case .document(let document) = try await view.response(to: request) else {
            throw StatusError(.internalError, "a page of events was unexpectedly streamed")
        }
        var json = try JSONValue(parsing: document.body, limits: .ownResponses)
        let next = json["metadata", "continue"]?.stringValue
        json["metadata", "continue"] = nil
        json["metadata", "remainingItemCount"] = nil
        return Page(json: json, token: next)
    }
}

extension APIRequest {
    fileprivate mutating func setParameter(_ name: String, _ value: String?) {
        query.removeAll { $0.name == name }
        if let value { query.append((name, value)) }
    }
}

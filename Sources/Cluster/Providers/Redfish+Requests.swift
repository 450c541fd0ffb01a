import CorbelAPI
import Effects

/// The reason of an error tells what may help: another request after `conflict`, the same one later after
/// `serviceUnavailable` or `timeout`, and nothing after `invalid`. A BMC locks an account after a few wrong passwords.
extension Redfish {
    struct Document {
        let path: String
        let body: JSONValue
        /// The entity tag, which some BMCs require in a PATCH.
        let tag: String?

        var powerState: String { String((body["PowerState"]?.stringValue ?? "Unknown").prefix(32)) }
        var members: [String] { (body["Members"]?.arrayValue ?? []).prefix(16).compactMap(\.link) }

        func action(_ name: String) -> JSONValue? { body["Actions", "#\(name)"] }
        func target(of name: String) -> String? { action(name)?["target"]?.stringValue }
    }

    func system() async throws -> Document {
        if !"/redfish/v1/Systems/".hasPrefix(url.target) { return try await get(url.target) }
        let systems = try await get("/redfish/v1/Systems").members
        guard systems.count == 1 else {
            throw StatusError(
                .invalid,
                "\(url.authority) does not have exactly one system; add the path of one to spec.bmc.address: "
                    + systems.joined(separator: ", ").prefix(400))
        }
        return try await get(systems[0])
    }

    /// Returns the descriptions of an action's parameters; none if the BMC does not serve them.
    func parameters(of action: JSONValue?) async -> [JSONValue] {
        guard let path = action?["@Redfish.ActionInfo"]?.stringValue else { return [] }
        return (try? await get(path))?.body["Parameters"]?.arrayValue ?? []
    }

    /// Tries alternatives until the BMC accepts one, or else throws its first refusal.
    func firstAccepted<Choice>(of choices: [Choice], _ attempt: (Choice) async throws -> Void) async throws {
        var refusal: StatusError?
        for choice in choices {
            do {
                return try await attempt(choice)
            } catch let error as StatusError where error.reason == .conflict {
                refusal = refusal ?? error
            }
        }
        if let refusal { throw refusal }
    }

    /// Returns whether a resource reaches a state in time.
    func wait(_ timeout: Duration, for resource: Document, until isDone: (Document) -> Bool) async throws -> Bool {
        let deadline = time.uptime + timeout
        while true {
            do {
                if isDone(try await get(resource.path)) { return true }
            } catch let error as StatusError {
                // A BMC that shares the server's port is unreachable while the power changes.
                guard error.reason != .invalid, time.uptime < deadline else { throw error }
            }
            guard time.uptime < deadline else { return false }
            try await time.sleep(for: .seconds(2))
        }
    }

    func get(_ path: String) async throws -> Document {
        let response = try await send("GET", path)
        try check(response, to: "GET", path)
        let body = response.document
        let tags = [response.header("etag"), body["@odata.etag"]?.stringValue].compactMap(\.self)
        return Document(path: path, body: body, tag: tags.first { $0.wholeMatch(of: /[ -~]+/) != nil })
    }

    /// Returns `nil` for a link that leads nowhere.
    func find(_ path: String) async throws -> Document? {
        do {
            return try await get(path)
        } catch let error as StatusError where error.reason == .conflict {
            return nil
        }
    }

    func post(_ path: String, _ body: JSONValue, timeout: Duration = .seconds(60)) async throws {
        let response = try await send("POST", path, body, timeout: timeout)
        try check(try await result(of: response, within: timeout), to: "POST", path)
    }

    func patch(_ resource: Document, _ body: JSONValue, timeout: Duration = .seconds(60)) async throws {
        var response = try await send("PATCH", resource.path, body, ifMatch: resource.tag, timeout: timeout)
        if [412, 428].contains(response.status) {
            // The tag may be stale. And some BMCs refuse their own weak tag, or demand one without having any.
            let current = try await get(resource.path).tag
            let tags: [String?] = [current, current.map { String($0.trimmingPrefix("W/")) }, "*", nil]
            for tag in tags where tag != resource.tag && [412, 428].contains(response.status) {
                response = try await send("PATCH", resource.path, body, ifMatch: tag, timeout: timeout)
            }
        }
        // Pending settings have a task that ends only with the next boot.
        if body["Boot"] == nil { response = try await result(of: response, within: timeout) }
        try check(response, to: "PATCH", resource.path)
    }

    /// Follows the task that a response announces. If its end is unknown, the state of the resource has to tell.
    private func result(of response: HTTPResponse, within timeout: Duration) async throws -> HTTPResponse {
        guard response.status == 202, let monitor = response.header("location") ?? response.document.link else {
            return response
        }
        let deadline = time.uptime + timeout
        while time.uptime < deadline {
            guard var latest = try? await send("GET", monitor), ![403, 404, 410].contains(latest.status) else { break }
            let state = latest.document["TaskState"]?.stringValue ?? (latest.status == 202 ? "Running" : "Completed")
            if ["Exception", "Killed", "Cancelled"].contains(state) { latest.status = 500 }
            if state == "Completed" || latest.status >= 300 { return latest }
            try await time.sleep(for: .seconds(2))
        }
        return response
    }

    /// Follows redirects within the BMC, and repeats a request for which it is too busy.
    private func send(
        _ method: String, _ link: String, _ body: JSONValue? = nil, ifMatch tag: String? = nil,
        timeout: Duration = .seconds(30), attempts: Int = 4
    ) async throws -> HTTPResponse {
        var path = ServerURL(link).flatMap { $0.origin == url.origin ? $0.target : nil } ?? link
        // Any other link could lead the password to another server.
        guard path.hasPrefix("/") else { throw StatusError(.invalid, "\(url.authority) links to another server") }
        var headers = [HTTPRequest.Header("authorization", authorization), .init("accept", "application/json")]
        headers.append(.init("odata-version", "4.0"))
        if body != nil { headers.append(.init("content-type", "application/json")) }
        if let tag { headers.append(.init("if-match", tag)) }
        let request = HTTPRequest(
            method, url.origin + path, headers: headers, body: body?.encoded ?? [], timeout: timeout)
        let response = try await http.send(request, limit: 1 << 20)
        guard response.status >= 300, attempts > 1 else { return response }
        if [301, 302, 307, 308].contains(response.status), let location = response.header("location") {
            path = location
        } else if response.isBusy {
            let seconds = response.header("retry-after").flatMap { Int($0) } ?? 5
            try await time.sleep(for: .seconds(min(max(seconds, 1), 30)))
        } else {
            return response
        }
        return try await send(method, path, body, ifMatch: tag, timeout: timeout, attempts: attempts - 1)
    }

    private func check(_ response: HTTPResponse, to method: String, _ path: String) throws {
        if (200..<300).contains(response.status) { return }
        let login = "\(url.authority) refuses the user or password of spec.bmc.credentialsFrom"
        let request = "\(method) \(path.prefix(200))"
        switch response.status {
        case 401: throw StatusError(.invalid, login)
        case 403:
            throw StatusError(.invalid, "\(login), or \(request) needs a privilege or a licence: \(response.detail)")
        case let status:
            throw StatusError(
                status < 500 || status == 501 ? .conflict : .serviceUnavailable,
                "\(url.authority) responds to \(request) with \(status): \(response.detail)")
        }
    }
}

extension HTTPResponse {
    fileprivate var document: JSONValue { (try? JSONValue(parsing: body)) ?? .null }

    /// Dell's iDRAC and HPE's iLO tell it only by the ID of a message.
    fileprivate var isBusy: Bool {
        [429, 503].contains(status) || detail.contains(/SYS518|InvalidOperationForSystemState/)
    }

    /// The messages of an error or a task. HPE's iLO sends only their IDs and arguments.
    fileprivate var detail: Substring {
        let json = document
        var parts: [String] = []
        for entry in (json["error", "@Message.ExtendedInfo"] ?? json["Messages"])?.arrayValue ?? [] {
            parts += ["Message", "MessageId"].compactMap { entry[$0]?.stringValue }
            if entry["Message"] == nil { parts += entry["MessageArgs"]?.stringList ?? [] }
            parts += entry["RelatedProperties"]?.stringList ?? []
        }
        if parts.isEmpty { parts = [json["error", "message"]?.stringValue ?? "no reason"] }
        return parts.joined(separator: " ").prefix(500)
    }
}

extension JSONValue {
    /// The path that a Redfish reference leads to.
    var link: String? { self["@odata.id"]?.stringValue }

    /// Returns the values that a BMC lists for a property or a parameter; `nil` if it lists none.
    func allowedValues(of name: String) -> [String]? {
        self["\(name)@Redfish.AllowableValues"]?.stringList.flatMap { $0.isEmpty ? nil : $0 }
    }
}

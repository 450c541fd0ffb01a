import APIServer
import CorbelAPI
import Effects
import History
import Networking

/// Requests to a site's Kubernetes API.
extension SiteGateway {
    /// The longest response in bytes.
    static let responseLimit = 16 << 20
    /// How long a whole response may take, however steadily it arrives.
    private static let deadline = Duration.seconds(30)
    /// How long a response is current.
    private static let freshness = Duration.seconds(8)

    /// Forwards a request that has one response. With `Cache-Control: stale-if-error`, which only the console can send,
    /// the response may be an earlier one. If that is because the site is unreachable, it has the header `Age`.
    func forward(_ request: APIRequest, to path: [String], at site: Site) async throws -> APIResponse {
        let target = Self.target(path, request.query)
        let isCached = request.method == "GET" && request.header("cache-control") == "stale-if-error"
        let known = isCached ? cache.entry(for: target, of: site) : nil
        if let known, !known.isOutdated, time.now - known.time < Self.freshness {
            return .document(.init(body: known.body))
        }
        do {
            let response = try await send(
                request.method, target, headers: request.forSite, body: request.body, to: site)
            if isCached, response.status == 200 {
                cache.store(.init(body: response.body, time: time.now), for: target, of: site)
            }
            if RequestInfo(request).isMutating, response.status < 300 { recordChange(request, of: path, at: site) }
            return .document(Self.document(of: response))
        } catch let error as StatusError where error.isTransient {
            guard let known else { throw error }
            var document = APIResponse.Document(body: known.body)
            document.fields = [("age", "\((time.now - known.time).components.seconds)")]
            return .document(document)
        }
    }

    /// Returns a site's response with its warnings, and without a type that a browser would run.
    static func document(of response: HTTPResponse) -> APIResponse.Document {
        var document = APIResponse.Document(
            status: response.status, contentType: harmlessType(response.header("content-type")), body: response.body)
        document.warnings = response.headers.filter { $0.name.lowercased() == "warning" }.compactMap {
            $0.value.wholeMatch(of: #/299 - "(.*)"/#).map { String($0.output.1).replacing(#"\""#, with: "\"") }
        }
        document.retryAfter = response.header("retry-after").flatMap { Int($0) }.map { .seconds(min($0, 60)) }
        document.fields = [("x-content-type-options", "nosniff")]
        return document
    }

    static func harmlessType(_ type: String?) -> String {
        // A browser takes the last type of a list.
        let pattern =
            #/
            (text/plain | application/(json | yaml | vnd\.kubernetes\.protobuf | com\.github\.proto-openapi[\w.@+]*))
            (;[\w\x20=;.-]*)?
            /#
        return type.flatMap { $0.wholeMatch(of: pattern) == nil ? nil : $0 } ?? "application/octet-stream"
    }

    private func recordChange(_ request: APIRequest, of path: [String], at site: Site) {
        cache.markOutdated(site)
        let info = request.info(atSite: path)
        guard info.isMutating, request.parameter("dryRun") == nil else { return }
        let object = [info.resource, info.name].filter { !$0.isEmpty }.joined(separator: "/")
        let place = info.namespace.isEmpty ? "at the site" : "in the namespace \(info.namespace)"
        timeline.record(actionOf: site.user, "\(info.pastTense) \(object) \(place)", in: site.cluster.key)
    }

    func send(
        _ method: String, _ target: String, headers: [(String, String)], body: [UInt8], to site: Site
    ) async throws -> HTTPResponse {
        let response = try await withTunnel(to: site) { tunnel in
            guard await requests.enter(site.user) else {
                throw StatusError(.tooManyRequests, "you have too many requests to sites open; try again later")
            }
            defer { requests.leave(site.user) }
            let request = HTTPRequest(
                method, tunnel.url + target, headers: headers.map { HTTPRequest.Header($0, $1) }, body: body)
            let timeout: @Sendable () async throws -> HTTPResponse = {
                try await time.sleep(for: Self.deadline)
                throw StatusError(.timeout, "the response is not complete")
            }
            return try await firstResult(of: [
                timeout, { @Sendable in try await tunnel.http.send(request, limit: Self.responseLimit) },
            ])
        }
        guard (200...599).contains(response.status) else { throw Self.invalidStatus }
        return response
    }

    static let invalidStatus = StatusError(.internalError, "the site has responded with an invalid status")

    /// Replaces the errors that would name the tunnel's port by one that names the site.
    func withTunnel<Value>(to site: Site, _ body: (SiteTunnels.Tunnel) async throws -> Value) async throws -> Value {
        let tunnel = try await tunnels.tunnel(to: site)
        do {
            return try await body(tunnel)
        } catch let error as StatusError where [.timeout, .serviceUnavailable].contains(error.reason) {
            let failure = StatusError(error.reason, "the API server of \(site.cluster.name) does not respond")
            tunnels.fail(site, with: failure)
            throw failure
        } catch let error as StatusError where error.reason == .requestEntityTooLarge {
            throw StatusError(
                error.reason, "the site's response is longer than \(Self.responseLimit >> 20) MiB")
        }
    }

    static func target(_ path: [String], _ query: [(name: String, value: String)] = []) -> String {
        let encoded = "/" + path.map(PercentEncoding.encode).joined(separator: "/")
        return query.isEmpty ? encoded : "\(encoded)?\(FormEncoding.encode(query))"
    }
}

extension APIRequest {
    /// The header fields that the site gets. Never the credential, which is the hub's.
    var forSite: [(String, String)] {
        // Some subresources of KubeVirt produce no type at all, and refuse a request that asks only for JSON.
        [("accept", accept.isEmpty ? "application/json, */*" : accept), ("content-type", contentType)].filter {
            $1 != ""
        }
    }

    func info(atSite path: [String]) -> RequestInfo {
        var original = self
        original.path = "/" + path.joined(separator: "/")
        return RequestInfo(original)
    }
}

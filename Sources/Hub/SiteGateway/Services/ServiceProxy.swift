public import APIServer
public import CorbelAPI
import Digests
import Effects
import History

/// Serves the web services of sites, each at an origin of its own, and passes all other requests on.
///
/// A service's scripts are untrusted. At `svc-ID.DOMAIN` they can reach neither the console nor another service, and
/// the hub's cookies are never sent there. Requests go through the proxy of the site's API server.
public struct ServiceProxy: RequestHandler {
    static let entryPath = "/.corbel/open"
    private static let cookieName = "__Host-corbel-service"
    private static let requestFields: Set = [
        "accept", "accept-language", "content-type", "if-modified-since", "if-none-match", "range", "user-agent",
    ]
    private static let responseFields: Set = [
        "content-disposition", "content-range", "content-security-policy", "etag", "last-modified", "location",
        "set-cookie", "x-content-type-options",
    ]

    private let gateway: SiteGateway
    private let next: any RequestHandler

    public init(_ gateway: SiteGateway, next: any RequestHandler) {
        self.gateway = gateway
        self.next = next
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard let target = request.serviceTarget else { return await next.handle(request) }
        do {
            return try await respond(to: request, target: target)
        } catch {
            let error = error as? StatusError ?? StatusError(.internalError, "unexpected error: \(error)")
            let text = Array("Corbel: \(error.message).\n".utf8)
            return .document(.init(status: error.code, contentType: "text/plain; charset=utf-8", body: text))
        }
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await next.refuse(request, because: error)
    }

    private func respond(to request: APIRequest, target: String) async throws -> APIResponse {
        let (hostName, now) = (request.authority.prefix { $0 != ":" }.lowercased(), gateway.time.now)
        if request.path == Self.entryPath { return try enter(with: request.parameter("code") ?? "", at: hostName) }
        let cookies = request.fields.filter { $0.name == "cookie" }.flatMap { $0.value.split(separator: ";") }
            .map { String($0.drop { $0 == " " }) }
        let own = cookies.first { $0.hasPrefix(Self.cookieName + "=") }?.dropFirst(Self.cookieName.count + 1)
        guard let grant = gateway.grants.grant(of: String(own ?? ""), at: hostName, now: now) else {
            throw Self.expired
        }
        // Browsers send the cookie along with the requests of other services, since they are the same site.
        guard !request.isCrossOrigin || request.method == "GET" && request.header("sec-fetch-dest") == "document" else {
            throw StatusError(.forbidden, "cross-origin requests are not allowed")
        }
        // The rest of the site's API is above the proxy's path.
        guard target.hasPrefix("/"), !request.path.split(separator: "/").contains("..") else {
            throw StatusError(.badRequest, "the path must not contain ..")
        }
        var origin = request
        origin.user = grant.user
        let site = try await gateway.site(grant.cluster.namespace, grant.cluster.name, for: origin)
        guard site.cluster.uid == grant.clusterUID, try await gateway.isCurrent(grant.user) else { throw Self.expired }

        var headers = request.fields.filter { Self.requestFields.contains($0.name) || $0.name.hasPrefix("x-") }
        headers.append(("cookie", cookies.filter { !$0.hasPrefix(Self.cookieName) }.joined(separator: "; ")))
        let response = try await gateway.send(
            request.method, grant.proxyPath + target, headers: headers, body: request.body, to: site)
        // The API server itself has responded.
        if response.status >= 400, response.body.count < 4096, let status = try? JSONValue(parsing: response.body),
            status["kind"] == "Status", let reason = status["message"]?.stringValue
        {
            throw StatusError(.serviceUnavailable, "the site cannot reach the Service: \(reason)")
        }
        return .document(Self.document(of: response, below: grant.proxyPath))
    }

    private func enter(with code: String, at hostName: String) throws -> APIResponse {
        let cookie = gateway.random.uuid()
        guard gateway.grants.redeem(code, for: cookie, at: hostName, now: gateway.time.now) else { throw Self.expired }
        var document = APIResponse.Document(status: 303, contentType: "text/plain", body: [])
        let field = "\(Self.cookieName)=\(cookie); Path=/; Secure; HttpOnly; SameSite=Lax"
        document.fields = [("location", "/"), ("set-cookie", field)]
        return .document(document)
    }

    /// Returns a response without the proxy's path, which the API server puts before the links in pages and redirects.
    static func document(of response: HTTPResponse, below proxyPath: String) -> APIResponse.Document {
        let type = response.header("content-type") ?? "application/octet-stream"
        var document = APIResponse.Document(status: response.status, contentType: type, body: response.body)
        if type.hasPrefix("text/html") { document.body.replace(Array(proxyPath.utf8), with: []) }
        for header in response.headers where responseFields.contains(header.name.lowercased()) {
            let name = header.name.lowercased()
            var value = header.value
            if name == "location", let range = value.firstRange(of: proxyPath) {
                value = String(value[range.upperBound...])
            }
            if name == "set-cookie" {
                // A cookie for the whole domain would reach the other services.
                let parts = value.split(separator: ";").map { String($0.drop(while: \.isWhitespace)) }
                guard parts.first?.hasPrefix(cookieName) == false else { continue }
                value = (parts.prefix(1) + parts.dropFirst().filter { !$0.lowercased().hasPrefix("domain") }).joined(
                    separator: "; ")
            }
            document.fields.append((name, value))
        }
        document.fields += [("content-security-policy", "frame-ancestors 'self'"), ("origin-agent-cluster", "?1")]
        return document
    }

    private static let expired = StatusError(
        .unauthorized, "your access to this service has expired; open the service again from the console")
}

extension SiteGateway {
    /// Responds with `{"host", "path"}`: the address at which one browser can start to use a web service.
    func grant(_ port: String, in namespace: String, _ request: APIRequest, at site: Site) async throws -> APIResponse {
        try site.requireAdministrator()
        guard let servicesDomain else {
            throw StatusError(
                .serviceUnavailable, "this hub has no domain for web services; start it with --services-domain")
        }
        guard (namespace + port).allSatisfy({ $0.isASCII && ($0.isLowercase || $0.isNumber || "-:".contains($0)) })
        else {
            throw StatusError(.badRequest, "\"\(namespace)/\(port)\" is not a namespace with NAME:PORT of a Service")
        }
        let proxyPath = "/api/v1/namespaces/\(namespace)/services/\(port)/proxy"
        // The same service always has the same origin, and so keeps its cookies.
        let label = SHA256Digest.hexadecimal(of: Array((site.cluster.uid + proxyPath).utf8)).prefix(24)
        let (hostName, code) = ("svc-\(label).\(servicesDomain)", random.uuid())
        let grant = ServiceGrants.Grant(
            user: request.user, cluster: site.cluster.key, clusterUID: site.cluster.uid, proxyPath: proxyPath,
            hostName: hostName, expires: time.now + ServiceGrants.codeLifetime)
        grants.add(grant, code: code, now: time.now)
        timeline.record(actionOf: site.user, "opened the Service \(namespace)/\(port)", in: site.cluster.key)
        let address: JSONValue = ["host": .string(hostName), "path": .string("\(ServiceProxy.entryPath)?code=\(code)")]
        return .document(.init(body: address.encoded))
    }
}

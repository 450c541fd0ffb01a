import APIServer
import CorbelAPI
import Effects
import NIOHPACK

/// A request as received over either version of HTTP, without its body.
struct RequestHead: Sendable {
    var method: String
    /// The path and the query as they appear in the request.
    var target: String
    var fields: HPACKHeaders
    /// The address that the request came from; empty if there is none.
    var source: String
    /// The certificate presented by the client, DER.
    var certificate: [UInt8]?
    /// Whether the client asks for another protocol, which only HTTP/1.1 allows.
    var isUpgrade = false
}

extension RequestHead {
    /// The number of bytes of a streamed body that are gathered for its handler, to keep the cost per byte low.
    static let streamedChunkSize = 512 << 10

    /// Returns whether the handler reads the body, of any length: for the registry, and for uploads to the console.
    static func isStreamed(_ target: String, _ fields: HPACKHeaders) -> Bool {
        guard isStreamSafe(target, fields), !APIRequest.isForSiteService(authority: authority(fields)) else {
            return false
        }
        if target.hasPrefix(APIRequest.registryPrefix) { return true }
        return fields.first(name: "content-type")?.hasPrefix("multipart/form-data") == true
            && isForConsole(target, fields)
    }

    private static func isStreamSafe(_ target: String, _ fields: HPACKHeaders) -> Bool {
        target.isStreamSafe && fields.allSatisfy { $0.name.isStreamSafe && $0.value.isStreamSafe }
    }

    private static func isForConsole(_ target: String, _ fields: HPACKHeaders) -> Bool {
        APIRequest.isForConsole(path: target.prefix { $0 != "?" }, accept: fields.first(name: "accept") ?? "")
    }

    private static func authority(_ fields: HPACKHeaders) -> String {
        fields.first(name: ":authority") ?? fields.first(name: "host") ?? ""
    }

    private var isForRegistry: Bool { target.hasPrefix(APIRequest.registryPrefix) }

    /// The `Cookie` headers, which the API ignores.
    private var cookies: [String] {
        let cookies = fields["cookie"]
        return !cookies.isEmpty && Self.isForConsole(target, fields) ? cookies : []
    }

    /// Returns the API request, still anonymous and without its body.
    func apiRequest() throws(StatusError) -> APIRequest {
        guard Self.isStreamSafe(target, fields) else { throw .tooManyMarks }
        let parts = target.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        guard let path = PercentEncoding.decode(parts.first ?? "/", plusIsSpace: false) else { throw .brokenEscape }
        var request = APIRequest(
            method: method, path: path, query: try parts.count == 2 ? FormEncoding.decode(parts[1]) : [],
            accept: fields.first(name: "accept") ?? "",
            contentType: fields.first(name: "content-type") ?? "", userAgent: fields.first(name: "user-agent") ?? "",
            user: .anonymous, impersonation: Impersonation(fields), source: source)
        request.ifNoneMatch = fields.first(name: "if-none-match") ?? ""
        request.isCrossOrigin = isCrossOrigin
        request.isOpenedDirectly = fields.first(name: "sec-fetch-site") == "none"
        request.authority = Self.authority(fields)
        if APIRequest.isForSiteService(authority: request.authority) {
            request.serviceTarget = target
            request.fields = fields.map { (name: $0.name.lowercased(), value: $0.value) }
            return request
        }
        request.cookies = cookies
        if isUpgrade {
            request.fields = fields.filter { APIRequest.upgradeFields.contains($0.name) }.map { ($0.name, $0.value) }
        }
        for name in isForRegistry ? ["range", "content-range", "cache-control"] : ["range"] {
            if let value = fields.first(name: name) { request.fields.append((name, value)) }
        }
        return request
    }

    /// The token in the header `Authorization`. Clients of registries send it as the password of any user name.
    var bearerToken: String? {
        if let token = credentials(scheme: "bearer ") { return token }
        guard isForRegistry, let pair = credentials(scheme: "basic ").flatMap(Base64.decode) else { return nil }
        let password = pair.drop { $0 != UInt8(ascii: ":") }.dropFirst()
        return password.isEmpty ? nil : String(repairing: password)
    }

    /// Returns the credentials of a scheme, whose name is case-insensitive (RFC 9110, section 11.1).
    private func credentials(scheme: String) -> String? {
        guard let header = fields.first(name: "authorization"), header.prefix(scheme.count).lowercased() == scheme
        else { return nil }
        return String(header.dropFirst(scheme.count))
    }

    /// The bearer token in the browser's session cookie, if the request is for a page.
    var sessionToken: String? { SessionCookie.token(in: cookies) }

    /// Whether a browser sent the request on behalf of another origin. Current browsers report this in
    /// `Sec-Fetch-Site`. Older ones send only `Origin`, so any request with that header counts as cross-origin. Other
    /// clients send neither.
    private var isCrossOrigin: Bool {
        guard let site = fields.first(name: "sec-fetch-site") else { return fields.first(name: "origin") != nil }
        return site != "same-origin" && site != "none"
    }
}

extension Impersonation {
    private static let prefix = "impersonate-"
    private static let extraPrefix = "impersonate-extra-"

    /// Parses the `Impersonate-*` headers; `nil` if there are none.
    fileprivate init?(_ fields: HPACKHeaders) {
        var isRequested = false
        self.init()
        for (name, value, _) in fields where name.hasPrefix(Self.prefix) {
            switch name {
            case "impersonate-user": user = value
            case "impersonate-group": groups.append(value)
            case "impersonate-uid": uid = value
            case _ where name.hasPrefix(Self.extraPrefix):
                let key = String(name.dropFirst(Self.extraPrefix.count))
                let decoded = PercentEncoding.decode(key[...], plusIsSpace: false)
                extra[decoded ?? key, default: []].append(value)
            default: continue
            }
            isRequested = true
        }
        guard isRequested else { return nil }
    }
}

import APIServer
import CorbelAPI
import NIOHPACK
import Testing

@testable import HTTPServer

@Suite("Requests from browsers")
struct RequestHeadTests {
    private func request(_ fields: HPACKHeaders, _ target: String = "/hosts") -> RequestHead {
        RequestHead(method: "POST", target: target, fields: fields, source: "", certificate: nil)
    }

    @Test(
        "Requests from pages of other sites are cross-origin; those from the console and from programs are not",
        arguments: [
            ([:], false), (["sec-fetch-site": "same-origin"], false), (["sec-fetch-site": "none"], false),
            (["sec-fetch-site": "same-site"], true), (["sec-fetch-site": "cross-site"], true),
            (["origin": "https://hub"], true),
            (["origin": "https://hub", "sec-fetch-site": "same-origin"], false),
        ] as [(HPACKHeaders, Bool)])
    func detectsCrossOriginRequests(_ fields: HPACKHeaders, _ isCrossOrigin: Bool) throws {
        #expect(try request(fields).apiRequest().isCrossOrigin == isCrossOrigin)
    }

    @Test(
        "The name of the authentication scheme may be in upper or lower case",
        arguments: [("Bearer a", "a"), ("bearer a", "a"), ("Basic a", nil), ("Bearer", nil)] as [(String, String?)])
    func parsesBearerToken(header: String, token: String?) {
        #expect(request(["authorization": header]).bearerToken == token)
    }

    @Test("Only the registry takes a password as a token")
    func parsesBasicCredentials() {
        let fields: HPACKHeaders = ["authorization": "Basic " + Base64.encode(Array("ada:to:ken".utf8))]
        #expect(request(fields, "/v2/").bearerToken == "to:ken")
        #expect(request(fields, "/api/v1/namespaces").bearerToken == nil)
    }

    @Test("The session applies to pages, and not to the API")
    func sessionAppliesOnlyToPages() throws {
        let cookie = try #require(SessionCookie.field(holding: "token").split(separator: ";").first)
        let fields: HPACKHeaders = ["cookie": "other=1", "Cookie": String("theme=dark; " + cookie)]
        var browser = fields
        browser.add(name: "accept", value: "text/html,*/*")
        for target in ["/", "/?project=a", "/hosts", "/registration", "/registration/tokens", "/system/tenants"] {
            #expect(request(browser, target).sessionToken == "token", "\(target)")
        }
        for target in ["/api/v1/namespaces", "//api", "/v2/", "/metrics", "/registration/v1alpha1/x", "/hostsfile"] {
            #expect(request(browser, target).sessionToken == nil, "\(target)")
        }
        #expect(request(fields, "/").sessionToken == nil)
    }

    @Test("Only uploads to the console and bodies for the registry are streamed")
    func streamsUploads() {
        let upload: HPACKHeaders = ["content-type": "multipart/form-data; boundary=x"]
        #expect(RequestHead.isStreamed("/packs/upload", upload) && RequestHead.isStreamed("/v2/a/blobs/uploads/", [:]))
        #expect(!RequestHead.isStreamed("/packs/upload", [:]) && !RequestHead.isStreamed("/api/v1/namespaces", upload))
    }

    @Test("The sign-in cookie is passed on with the request")
    func passesSignInCookie() throws {
        let cookie = String(SignInCookie.field(holding: "secret=1").prefix { $0 != ";" })
        #expect(try request(["cookie": "theme=dark; " + cookie]).apiRequest().signInCookie == "secret=1")
        #expect(try request([:]).apiRequest().signInCookie.isEmpty)
    }

    @Test("A valid session takes precedence over the certificate of a browser")
    func sessionOverridesCertificate() async throws {
        let responder = AuthenticatingResponder(handler: UserNameHandler(), authenticator: TokenAuthenticator())
        let cookie = { (token: String) in String(SessionCookie.field(holding: token).prefix { $0 != ";" }) }
        for (fields, expected) in [
            (["cookie": cookie("ada")], "ada"), (["cookie": cookie("ended")], "certificate"), ([:], "certificate"),
        ] as [(HPACKHeaders, String)] {
            var request = request(fields)
            request.certificate = [1]
            guard case .document(let document) = try await responder.respond(to: request, readBody: { [] }) else {
                Issue.record("no document")
                return
            }
            #expect(String(decoding: document.body, as: UTF8.self) == expected)
        }
    }
}

/// Responds with the name of the user.
private struct UserNameHandler: RequestHandler {
    func handle(_ request: APIRequest) async -> APIResponse { .document(.init(body: Array(request.user.name.utf8))) }
}

/// Accepts one token and every certificate, and prefers the certificate.
private struct TokenAuthenticator: Authenticator {
    func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo {
        if certificate != nil { return UserInfo(name: "certificate", groups: []) }
        guard let bearerToken, bearerToken == "ada" else { throw StatusError(.unauthorized, "wrong") }
        return UserInfo(name: bearerToken, groups: [])
    }
}

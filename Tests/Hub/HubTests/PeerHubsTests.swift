import APIServer
import CorbelAPI
import Digests
import Effects
import PKI
import ResourceClient
import TestSupport
import Testing

@testable import Hub

/// The hub at 10.0.0.1 lacks an image. The other hubs exist only as Leases and as scripted responses.
@Suite("System images at other hubs", .timeLimit(.minutes(1)))
struct PeerHubsTests {
    private static let image = Array("a system".utf8)
    private static let digits = SHA256Digest.hexadecimal(of: image)
    private static let path = "/images/\(digits)"

    private let clock = ManualClock()
    private let client = APIServer.inMemory().client(as: HubServer.systemUser)
    private let files = MemoryFiles()

    private func hub(_ host: String, _ httpClient: any HTTPClient) -> PeerHubs {
        PeerHubs(
            address: SocketEndpoint(host: host, port: 7443), files: files, httpClient: httpClient, signer: Signer(),
            client: client, time: clock, random: CountedRandom(), logger: quiet)
    }

    /// Returns the registry of the first hub, after all hubs have renewed their Leases.
    private func registry(others: [String], _ httpClient: ScriptedHTTPClient) async throws -> ImageRegistry {
        _ = try await client.create(Namespace(name: "kube-system"), by: "test")
        for host in ["10.0.0.1"] + others { try await hub(host, httpClient).renewLease() }
        return ImageRegistry(
            directory: "/images", files: files, bandwidth: ImageBandwidth(total: nil, perSite: nil, time: clock),
            client: client, authorizer: MastersAuthorizer(), peers: hub("10.0.0.1", httpClient))
    }

    /// Responds like a hub that has `content` under the digest of the image.
    private static func respond(to call: HTTPRequest, with content: [UInt8] = image) throws -> HTTPResponse {
        let offset = try #require(call.url.split(separator: "=").last.flatMap { Int($0) })
        let remaining = Array(content.dropFirst(offset))
        return HTTPResponse(
            status: 200, headers: [.init("Content-Length", "\(remaining.count)")],
            body: call.method == "HEAD" ? [] : remaining)
    }

    /// Returns the status code of the response to a request for the image, and the content of a download.
    private func request(
        _ method: String, from registry: ImageRegistry, as user: UserInfo = HubServer.systemUser
    ) async throws -> (status: Int, bytes: [UInt8]) {
        let path = ImageRegistry.pathPrefix + "sha256:" + Self.digits
        switch await registry.handle(APIRequest(method: method, path: path, user: user)) {
        case .document(let document): return (document.status, [])
        case .content(let content):
            #expect(content.length == 8)
            if method == "HEAD" { return (200, []) }
            return (200, try await content.read(0))
        case .stream: return (0, [])
        }
    }

    @Test("A missing image is copied from the hub that has it when a host downloads it, and only then")
    func copiesMissingImageOnDownload() async throws {
        let httpClient = ScriptedHTTPClient { call in
            try call.url.hasPrefix("https://10.0.0.3:7443/") ? Self.respond(to: call) : HTTPResponse(status: 404)
        }
        let registry = try await registry(others: ["10.0.0.2", "10.0.0.3"], httpClient)
        #expect(try await request("HEAD", from: registry).status == 200)
        #expect(try await registry.byteCount(of: "sha256:" + Self.digits) == 8)
        #expect(files.texts.isEmpty)
        #expect(try await request("GET", from: registry).bytes == Self.image)
        #expect(files.texts == [Self.path: "a system"])
        let count = httpClient.calls.count
        #expect(try await request("GET", from: registry).bytes == Self.image)
        #expect(httpClient.calls.count == count, "the image is here now")
        #expect(!httpClient.calls.contains { $0.url.hasPrefix("https://10.0.0.1:") })
    }

    @Test("The hub with the most recently renewed Lease is tried first")
    func triesMostRecentPeerFirst() async throws {
        let httpClient = ScriptedHTTPClient { try Self.respond(to: $0) }
        let registry = try await registry(others: ["10.0.0.2", "10.0.0.3"], httpClient)
        for host in ["10.0.0.2", "10.0.0.3"] {
            clock.pass(.seconds(60))
            try await hub(host, httpClient).renewLease()
            #expect(try await request("HEAD", from: registry).status == 200)
            #expect(httpClient.calls.last?.url.hasPrefix("https://\(host):") == true)
        }
    }

    @Test("An interrupted copy continues where it ended")
    func resumesInterruptedCopy() async throws {
        let httpClient = ScriptedHTTPClient { try Self.respond(to: $0) }
        let registry = try await registry(others: ["10.0.0.2"], httpClient)
        try await files.append(Self.path + ".part", Array("a sys".utf8), mode: 0o600)
        #expect(try await request("GET", from: registry).bytes == Self.image)
        #expect(httpClient.calls.map(\.url).allSatisfy { $0.hasSuffix("?offset=5") })
        #expect(files.texts == [Self.path: "a system"])
    }

    @Test("A damaged image is not kept")
    func discardsCorruptCopy() async throws {
        let httpClient = ScriptedHTTPClient { try Self.respond(to: $0, with: Array("a sistem".utf8)) }
        let registry = try await registry(others: ["10.0.0.2"], httpClient)
        #expect(try await request("GET", from: registry).status == 503)
        #expect(files.texts.isEmpty)
    }

    /// A host aborts its download after a 404.
    @Test("An image is missing only if every hub with a valid Lease returns 404")
    func imageIsMissingOnlyIfAllPeersAgree() async throws {
        let httpClient = ScriptedHTTPClient { call in
            guard call.url.hasPrefix("https://10.0.0.2:7443/") else { return HTTPResponse(status: 404) }
            throw StatusError(.serviceUnavailable, "10.0.0.2 cannot be reached")
        }
        let registry = try await registry(others: ["10.0.0.2", "10.0.0.3"], httpClient)
        for method in ["GET", "HEAD"] { #expect(try await request(method, from: registry).status == 503) }
        clock.pass(.seconds(3601))
        try await hub("10.0.0.3", httpClient).renewLease()
        for method in ["GET", "HEAD"] { #expect(try await request(method, from: registry).status == 404) }
    }

    @Test("A hub may download every image from another, which does not forward the request")
    func doesNotForwardPeerRequests() async throws {
        let httpClient = ScriptedHTTPClient { try Self.respond(to: $0) }
        let registry = try await registry(others: ["10.0.0.2"], httpClient)
        let user = UserInfo(name: PeerHubs.userName, groups: [UserInfo.authenticatedGroup])
        for method in ["GET", "HEAD"] { #expect(try await request(method, from: registry, as: user).status == 404) }
        #expect(httpClient.calls.isEmpty)
        try await files.writeDurably(Self.path, Self.image, mode: 0o600)
        #expect(try await request("GET", from: registry, as: user).bytes == Self.image)
    }
}

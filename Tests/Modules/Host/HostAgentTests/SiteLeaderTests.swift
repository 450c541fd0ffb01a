import CorbelAPI
import Effects
import Synchronization
import TestSupport
import Testing

@testable import SiteServices

@Suite("The site's leader", .timeLimit(.minutes(1)))
struct SiteLeaderTests {
    private static let files = TestHost.registeredFiles.merging([
        TestHost.adminKubeconfigPath: TestHost.kubeconfig
    ]) { $1 }

    /// Responds as a site that has no clusters yet, and whose policies refuse roles.
    private static func response(to request: HTTPRequest) async throws -> HTTPResponse {
        if request.url.contains("watch=true") {
            // Waits until the task is cancelled.
            for await _ in AsyncStream<Never>.makeStream().stream {}
        }
        try Task.checkCancellation()
        if request.url.contains("/clusterroles/") { throw StatusError(.forbidden, "no role may contain a wildcard") }
        if request.url.contains("/configmaps/") { return HTTPResponse(["data": ["state": "Active"]]) }
        if request.method == "PUT" { return HTTPResponse(try JSONValue(parsing: request.body)) }
        if request.url.contains("/leases/") {
            let lease = Lease(namespace: SiteLeader.lease.namespace, name: SiteLeader.lease.name)
            return HTTPResponse(Unstructured(lease).json)
        }
        if request.url.contains("/customresourcedefinitions/") {
            // A newer version has registered all kinds with the server.
            return HTTPResponse(["metadata": ["annotations": ["corbel.dev/version": "99.0.0"]]])
        }
        return HTTPResponse(["metadata": ["resourceVersion": "1"], "items": []])
    }

    @Test("A failed request does not end the term, which would release the site's endpoint")
    func failedRequestKeepsTerm() async throws {
        let attempts = Atomic(0)
        let host = try TestHost(files: Self.files) { request in
            guard request.url.contains("/customresourcedefinitions/") else {
                return try await Self.response(to: request)
            }
            attempts.add(1, ordering: .relaxed)
            throw StatusError(.internalError, "the API server is shutting down")
        }
        let leader = try await host.leader()
        async let _ = host.run(leader.components)
        try await host.passTime { attempts.load(ordering: .relaxed) >= 2 }
        let isReleased = try host.httpClient.calls.contains {
            try $0.method == "PUT" && Lease(json: JSONValue(parsing: $0.body)).holder != TestHost.name
        }
        #expect(!isReleased && host.leadership.term != nil)
    }

    @Test("The controllers run even if the site rejects its users' roles")
    func leadsDespiteRejectedRoles() async throws {
        let host = try TestHost(files: Self.files) { try await Self.response(to: $0) }
        let leader = try await host.leader()
        let isCalled: @Sendable (String) -> Bool = { [httpClient = host.httpClient] part in
            httpClient.calls.contains { $0.url.contains(part) }
        }
        async let _ = host.run(leader.components)
        // Only the reconcilers read machines.
        try await until { isCalled("/clusterroles/") && isCalled("/machines?") }
    }
}

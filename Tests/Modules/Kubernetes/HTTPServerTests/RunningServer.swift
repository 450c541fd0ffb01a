import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Logging
import Networking
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import HTTPServer

/// An API server with an in-memory store, behind an `HTTPServer` with TLS. Every client is the administrator.
struct RunningServer: Sendable {
    private struct AdminAuthenticator: Authenticator {
        func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo { admin }
    }

    static let admin = UserInfo(name: "admin", groups: [UserInfo.mastersGroup])

    let store: MemoryStore
    let client: any ResourceClient
    let directory: String
    let port: Int

    /// Runs a server while `body` runs.
    ///
    /// - Parameter handler: The handler to use instead of the API server.
    static func with(
        _ handler: (any RequestHandler)? = nil, connectionLimit: Int = 30_000, handshakes: HandshakeQueue? = nil,
        _ body: @escaping @Sendable (RunningServer) async throws -> Void
    ) async throws {
        try await ScratchDirectory.with { directory in
            try await run(
                "openssl",
                ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
                    + ["-keyout", "key.pem", "-out", "cert.pem", "-subj", "/CN=localhost"], in: directory)
            let certificate = try await LinuxFiles().read(directory + "/cert.pem", limit: 1 << 16)
            let key = try await LinuxFiles().read(directory + "/key.pem", limit: 1 << 16)
            let store = MemoryStore()
            let apiServer = APIServer(
                .init(registry: .hub, authorizer: MastersAuthorizer(), version: "0"), store: store,
                clock: SystemClock(), random: SystemRandom())
            let client = apiServer.client(as: admin)
            _ = try await client.create(Namespace(name: "default"), by: "test")
            let (ports, listening) = AsyncStream.makeStream(of: Int.self)
            var configuration = HTTPServer.Configuration(
                host: "127.0.0.1", port: 0, certificate: certificate, privateKey: key, clientCAs: [certificate])
            configuration.connectionLimit = connectionLimit
            configuration.handshakes = handshakes
            let server = try HTTPServer(
                configuration, handler: handler ?? apiServer, authenticator: AdminAuthenticator(),
                logger: Logger(label: "test"), onListening: { listening.yield($0) })
            try await withThrowingTaskGroup(of: Void.self) { group in
                for service in [server.run, apiServer.run] {
                    group.addTask {
                        do { try await service() } catch is CancellationError { return }
                    }
                }
                for await port in ports {
                    try await body(RunningServer(store: store, client: client, directory: directory, port: port))
                    break
                }
                group.cancelAll()
            }
        }
    }

    /// Returns a client that presents the server's own certificate, which is the only one that the server trusts.
    func clientWithCertificate() async throws -> TLSHTTPClient {
        let certificate = try await LinuxFiles().read(directory + "/cert.pem", limit: 1 << 16)
        let key = try await LinuxFiles().read(directory + "/key.pem", limit: 1 << 16)
        return try TLSHTTPClient(.init(caBundle: certificate, certificate: certificate, privateKey: key))
    }

    /// Returns the error output of curl, and the body of the response.
    func curl(_ path: String, _ arguments: [String]) async throws -> (errors: String, body: [UInt8]) {
        let errors = try await Self.run(
            "curl", ["-sS", "--insecure", "-o", "response"] + arguments + ["https://127.0.0.1:\(port)\(path)"],
            in: directory)
        return (errors, try await LinuxFiles().read(directory + "/response", limit: 1 << 30))
    }

    @discardableResult
    private static func run(_ program: String, _ arguments: [String], in directory: String) async throws -> String {
        let command = Command(
            program, arguments, environment: Command.plainEnvironment, workingDirectory: directory, input: [],
            timeout: .seconds(120))
        let result = try await SubprocessRunner().run(command)
        let errors = String(decoding: result.errorOutput, as: UTF8.self)
        #expect(result.termination == .exited(0), "\(program): \(errors)")
        return errors
    }
}

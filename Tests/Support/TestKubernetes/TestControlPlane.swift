import CorbelAPI
public import Effects
import EffectsLinux
import Foundation
public import KubeClient
import Networking
public import PKI
import TestSupport

/// A real etcd, kube-apiserver and kube-controller-manager, which `control_plane.py` runs until this process ends.
///
/// The only controllers are those that sign certificates and aggregate ClusterRoles. There are no nodes, and no garbage
/// is collected.
public final class TestControlPlane: Sendable {
    /// The kubeconfig of a member of `system:masters`.
    public let kubeconfig: Kubeconfig
    /// The CA of the server and of its clients.
    public let ca: CertificateAuthority
    /// The script ends when this pipe closes.
    private let input = Pipe()
    private let process = Process()
    private let httpClients = HTTPClientCache()

    /// The control plane of all tests in this process, since one takes seconds to start. Tests use namespaces of their
    /// own, and run one at a time if they change cluster-scoped objects that others read.
    public static var shared: TestControlPlane {
        get async throws { try await starting.value }
    }

    private static let starting = Task<TestControlPlane, any Error> { try await TestControlPlane.start() }

    /// Starts another control plane, for a test that changes what all namespaces accept.
    public static func start() async throws -> TestControlPlane {
        try await withCheckedThrowingContinuation { continuation in
            // The start blocks its thread, and other tests need those of the cooperative pool.
            Thread.detachNewThread { continuation.resume(with: Result { try TestControlPlane() }) }
        }
    }

    private init() throws {
        let file = try Self.start(process, input: input)
        func read(_ name: String) throws -> [UInt8] {
            Array(try Data(contentsOf: file.deletingLastPathComponent().appendingPathComponent(name)))
        }
        kubeconfig = try Kubeconfig(json: try JSONValue(parsing: try read(file.lastPathComponent)))
        ca = try CertificateAuthority(
            certificate: PEM(bytes: try read("ca.crt")), privateKey: PEM(bytes: try read("ca.key")))
    }

    /// Returns the location of the kubeconfig, once the API server is ready.
    private static func start(_ process: Process, input: Pipe) throws -> URL {
        let output = Pipe()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = [
            "python3", "-B", "\(packageDirectory)/Tools/corbel_dev/control_plane.py", "csrsigning",
            "clusterrole-aggregation",
        ]
        process.environment = Command.plainEnvironment
        process.standardInput = input
        process.standardOutput = output
        process.standardError = output
        try process.run()
        let first = String(decoding: output.fileHandleForReading.availableData, as: UTF8.self)
        guard first.hasSuffix(".kubeconfig\n") else {
            try input.fileHandleForWriting.close()
            let remainder = String(decoding: try output.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
            throw StatusError(.serviceUnavailable, "the control plane did not start: \(first)\(remainder)")
        }
        return URL(fileURLWithPath: String(first.dropLast()))
    }

    /// Sends requests as the user of ``kubeconfig``.
    public var httpClient: any HTTPClient {
        get throws { try httpClients.httpClient(for: kubeconfig.identity) }
    }

    /// Returns a client for the kinds of a site. By default, it acts as the user of ``kubeconfig``.
    public func client(through httpClient: (any HTTPClient)? = nil) throws -> KubeClient {
        KubeClient(server: kubeconfig.server, httpClient: try httpClient ?? self.httpClient, registry: .site)
    }

    /// Returns a client with a new certificate for a user.
    public func client(as user: String, groups: [String] = []) throws -> KubeClient {
        let issued = try ca.issue(
            .client(user, organizations: groups), now: SystemClock().now, validity: .seconds(3600),
            random: SystemRandom())
        let identity = ClientIdentity(
            caBundle: kubeconfig.caBundle, certificate: issued.certificate.bytes,
            privateKey: try issued.privateKey.pem.bytes)
        return try client(through: try httpClients.httpClient(for: identity))
    }
}

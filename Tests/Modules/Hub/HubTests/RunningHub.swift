import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import Logging
import Networking
import Provisioning
import ResourceStore
import TestKubernetes
import TestSupport
import Testing

@testable import Hub

/// A hub that serves over TLS on its own port, and stock programs that connect to it.
struct RunningHub: Sendable {
    let directory: String
    let url: String
    let kubeconfig: String

    private static let files = LinuxFiles()

    /// Serves from a new directory while `body` runs.
    static func with(
        time: any TimeSource = SystemClock(), store: MemoryStore = MemoryStore(),
        _ body: @escaping @Sendable (RunningHub) async throws -> Void
    ) async throws {
        try await ScratchDirectory.with { directory in
            try await serve(from: directory + "/data", time: time, store: store) { ready in
                try await body(RunningHub(directory: directory, url: ready.url, kubeconfig: ready.kubeconfigPath))
            }
        }
    }

    static func serve(
        from directory: String, host: String = "127.0.0.1", port: Int = 0, alternativeNames: [String] = [],
        time: any TimeSource = SystemClock(), store: MemoryStore = MemoryStore(), providers: ProviderAccess? = nil,
        _ body: @escaping @Sendable (HubServer.Readiness) async throws -> Void
    ) async throws {
        var server = HubServer(
            .init(
                dataDirectory: directory, host: host, port: port, alternativeNames: alternativeNames, version: "0.0.0"),
            files: files, time: time, random: SystemRandom(), logger: quiet)
        if let providers { server.environment.providers = providers }
        try await server.prepare()
        let (ready, continuation) = AsyncStream.makeStream(of: HubServer.Readiness.self)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { [server] in
                do {
                    try await server.run(store: store) { continuation.yield($0) }
                } catch is CancellationError {
                    return
                }
            }
            group.addTask {
                for await readiness in ready { return try await body(readiness) }
            }
            try await group.next()
            group.cancelAll()
        }
    }

    private static var quiet: Logger {
        var logger = Logger(label: "test")
        logger.logLevel = .critical
        return logger
    }

    // MARK: Programs

    /// The output of a program and its exit status.
    struct CommandOutput: Sendable {
        var status: Int32
        var output: String
        var errors: String
    }

    /// Runs kubectl, which must succeed unless another status is expected.
    @discardableResult
    func kubectl(
        _ line: String, input: String = "", environment: [String: String] = [:], expecting status: Int32 = 0,
        sourceLocation: SourceLocation = #_sourceLocation
    ) async throws -> String {
        let result = try await run(
            Kubectl.path, ["--kubeconfig", kubeconfig] + line.split(separator: " ").map(String.init), input: input,
            environment: environment)
        #expect(
            result.status == status, "kubectl \(line): \(result.output) \(result.errors)",
            sourceLocation: sourceLocation)
        return result.output + result.errors
    }

    /// Runs kubectl, and returns its output and exit status.
    func run(kubectl line: String) async throws -> CommandOutput {
        try await run(Kubectl.path, ["--kubeconfig", kubeconfig] + line.split(separator: " ").map(String.init))
    }

    /// Returns the audit log so far.
    func audit() async throws -> String {
        let directory = directory + "/data/audit"
        var text = ""
        for entry in try await Self.files.list(directory) where entry.name.hasSuffix(".log") {
            text += String(
                decoding: try await Self.files.read("\(directory)/\(entry.name)", limit: 1 << 24), as: UTF8.self)
        }
        return text
    }

    /// Runs curl with the administrator's certificate. Returns the status code with the HTTP version, and the body.
    func curl(
        _ path: String, _ arguments: [String] = [], isAnonymous: Bool = false
    ) async throws -> (head: String, body: String) {
        let pki = directory + "/data/pki"
        let identity = isAnonymous ? [] : ["--cert", "\(pki)/admin.pem", "--key", "\(pki)/admin.key"]
        let result = try await run(
            "curl",
            ["-sS", "--cacert", "\(pki)/ca.pem", "-w", "\n%{http_code} %{http_version}"] + identity + arguments + [
                url + path
            ])
        #expect(result.status == 0, "curl \(path): \(result.errors)")
        let lines = result.output.split(separator: "\n", omittingEmptySubsequences: false)
        return (String(lines.last ?? ""), lines.dropLast().joined(separator: "\n"))
    }

    private func run(
        _ program: String, _ arguments: [String], input: String = "", environment: [String: String] = [:]
    ) async throws -> CommandOutput {
        var all = Command.plainEnvironment
        all["HOME"] = directory
        for (name, value) in environment { all[name] = value }
        let command = Command(
            program, arguments, environment: all, workingDirectory: directory, input: Array(input.utf8),
            timeout: .seconds(120))
        let result = try await SubprocessRunner().run(command)
        guard case .exited(let status) = result.termination else {
            throw EffectError(.ioError, "\(program) was killed")
        }
        return CommandOutput(
            status: status, output: String(decoding: result.output, as: UTF8.self),
            errors: String(decoding: result.errorOutput, as: UTF8.self))
    }

    func write(_ name: String, _ text: String) async throws {
        try await Self.files.writeDurably("\(directory)/\(name)", Array(text.utf8), mode: 0o755)
    }

    // MARK: Clients

    /// Passes `body` an HTTP client with the administrator's certificate. It discovers the kinds that `registry`
    /// lacks.
    func withClient(
        using registry: ResourceRegistry = .hub, _ body: (KubeClient) async throws -> Void
    ) async throws {
        try await body(KubeClient(server: url, httpClient: try await http(), registry: registry, discoversKinds: true))
    }

    /// Returns an HTTP client with the administrator's certificate.
    func http() async throws -> any HTTPClient {
        let pki = directory + "/data/pki"
        let identity = ClientIdentity(
            caBundle: try await Self.files.read("\(pki)/ca.pem", limit: 1 << 16),
            certificate: try await Self.files.read("\(pki)/admin.pem", limit: 1 << 16),
            privateKey: try await Self.files.read("\(pki)/admin.key", limit: 1 << 16))
        return try TLSHTTPClient(identity)
    }

    /// Returns an HTTP client without a certificate.
    func anonymousHTTP() async throws -> any HTTPClient {
        let caBundle = try await Self.files.read(directory + "/data/pki/ca.pem", limit: 1 << 16)
        return try TLSHTTPClient(ClientIdentity(caBundle: caBundle))
    }
}

import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import Networking
import TestSupport
import Testing

/// `corbel serve` as a separate process, with a directory that outlives it.
struct ServeProcess: Sendable {
    let dataDirectory: String
    let url: String
    let pid: Int32

    /// The option that gives another process this hub's recovery key.
    var keyOption: String { "--recovery-key=\(dataDirectory)/pki/recovery.key" }

    /// How long a server on a busy machine may take to accept a connection.
    static let startTimeout = Duration.seconds(60)

    private static let files = LinuxFiles()

    /// Runs a server, and returns how it ended. `body` runs once the server is ready, and has to make it exit. If
    /// the server exits before it is ready, `body` does not run.
    ///
    /// - Parameter shell: What a shell does before it becomes the server, such as setting a limit.
    @discardableResult
    static func run(
        in dataDirectory: String, options: [String] = [], shell: String = ":",
        _ body: @escaping @Sendable (ServeProcess) async throws -> Void
    ) async throws -> CommandResult {
        if try await files.exists(dataDirectory + "/admin.kubeconfig") {
            try await files.remove(dataDirectory + "/admin.kubeconfig")
        }
        let arguments = ["serve", "--data-dir", dataDirectory, "--listen", "127.0.0.1:0"] + options
        let command = Command(
            "/bin/bash", ["-c", "\(shell); exec \"$0\" \"$@\"", Corbel.path] + arguments, timeout: Corbel.timeout)
        let processExit = Exit()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await processExit.record(try await SubprocessRunner().run(command)) }
            group.addTask {
                let state = try await eventually("the server is ready or exits") { () -> State? in
                    if let process = try await serving(dataDirectory) { return .ready(process) }
                    return await processExit.result == nil ? nil : .ended
                }
                if case .ready(let process) = state { try await body(process) }
            }
            // An error cancels the other tasks, which kills a server that nothing else stops.
            try await group.waitForAll()
        }
        return try #require(await processExit.result)
    }

    private enum State {
        case ready(ServeProcess)
        case ended
    }

    private actor Exit {
        private(set) var result: CommandResult?

        func record(_ result: CommandResult) { self.result = result }
    }

    /// Returns the process that serves from a directory, or `nil`. It writes its PID first, and the kubeconfig
    /// when ready.
    private static func serving(_ dataDirectory: String) async throws -> ServeProcess? {
        let path = dataDirectory + "/admin.kubeconfig"
        guard try await files.exists(path) else { return nil }
        let words = try await text(path).split(whereSeparator: \.isWhitespace)
        return ServeProcess(
            dataDirectory: dataDirectory, url: String(try #require(words.first { $0.hasPrefix("https://") })),
            pid: try #require(await holder(of: dataDirectory)))
    }

    /// Returns the process that has locked a data directory, or `nil` if it has not yet written its PID.
    static func holder(of dataDirectory: String) async throws -> Int32? {
        Int32(try await text(dataDirectory + "/lock").prefix { $0.isNumber })
    }

    private static func text(_ path: String) async throws -> String {
        String(decoding: try await files.read(path, limit: 1 << 20), as: UTF8.self)
    }

    func send(_ signal: Int32) { kill(pid, signal) }

    /// Returns a client with the administrator's certificate, for this server or another that accepts it.
    func client(at url: String? = nil) async throws -> KubeClient {
        KubeClient(server: url ?? self.url, httpClient: try await httpClient(), registry: .hub)
    }

    /// Returns a client that impersonates the hub's controllers, so that a test can write what only they may.
    func reconcilingClient() async throws -> KubeClient {
        KubeClient(
            server: url, httpClient: ImpersonatingHTTPClient(try await httpClient(), user: "system:corbel"),
            registry: .hub)
    }

    /// Returns a client with the administrator's certificate.
    func httpClient() async throws -> TLSHTTPClient {
        let pki = dataDirectory + "/pki"
        let identity = ClientIdentity(
            caBundle: try await Self.files.read("\(pki)/ca.pem", limit: 1 << 16),
            certificate: try await Self.files.read("\(pki)/admin.pem", limit: 1 << 16),
            privateKey: try await Self.files.read("\(pki)/admin.key", limit: 1 << 16))
        return try TLSHTTPClient(identity, connectTimeout: Self.startTimeout)
    }
}

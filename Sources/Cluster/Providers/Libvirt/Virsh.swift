import CorbelAPI
import Effects

/// Runs `virsh` against a remote libvirt, with a client certificate.
struct Virsh: Sendable {
    /// Parts of virsh's messages, which have no codes. The first match counts.
    private static let reasons: [(part: String, reason: ProviderError.Reason)] = [
        ("Network not found", .networkNotFound), ("Storage volume not found", .imageNotFound),
        ("Storage pool not found", .invalid), ("No space left", .quotaExceeded),
        ("Disk quota exceeded", .quotaExceeded),
        ("Cannot allocate memory", .quotaExceeded), ("certificate", .unauthorized), ("TLS", .unauthorized),
        ("authentication", .unauthorized), ("access denied", .unauthorized),
    ]

    let uri: String
    /// A private directory in memory, with the certificates.
    let directory: String
    let effects: ProviderFactory
    private var environment = Command.plainEnvironment

    private init(uri: String, effects: ProviderFactory) {
        self.uri = uri
        self.effects = effects
        directory = "/dev/shm/corbel-libvirt-\(effects.random.uuid())"
    }

    /// Calls `body` while the credentials exist as files, which is the only form that libvirt reads.
    static func with<Value>(
        _ uri: String, credentials: [String: String], effects: ProviderFactory, _ body: (Virsh) async throws -> Value
    ) async throws -> Value {
        var virsh = Virsh(uri: uri, effects: effects)
        try await effects.files.makeDirectory(virsh.directory, mode: 0o700)
        do {
            for (key, name) in ["ca.crt": "cacert.pem", "tls.crt": "clientcert.pem", "tls.key": "clientkey.pem"] {
                try await virsh.write(credentials[key, default: ""], to: name)
            }
            if let policy = effects.destinations { try await virsh.pinAddress(allowedBy: policy) }
            let value = try await body(virsh)
            try await effects.files.remove(virsh.directory)
            return value
        } catch {
            try? await effects.files.remove(virsh.directory)
            throw error
        }
    }

    /// Makes virsh connect to the address that the policy has checked. It would resolve the name again, and a hostile
    /// name server could then respond with another address. It has no option for that, so nss_wrapper does it.
    private mutating func pinAddress(allowedBy policy: DestinationPolicy) async throws {
        let host = ServerURL(uri)?.host ?? ""
        let address = try await policy.address(of: host)
        guard IPAddress(host) == nil else { return }
        // nss_wrapper removes a final dot from the name that it looks up, but not from those in the file.
        let names = host.hasSuffix(".") ? [host, String(host.dropLast())] : [host]
        try await write(names.map { "\(address) \($0)\n" }.joined(), to: "hosts")
        environment["LD_PRELOAD"] = "libnss_wrapper.so"
        environment["NSS_WRAPPER_HOSTS"] = directory + "/hosts"
        // The loader only warns about a library that it does not find.
        guard try await effects.commands.run(Command("true", environment: environment)).errorOutput.isEmpty else {
            throw ProviderError(
                .invalid, "libnss-wrapper is missing: install it at the hub, or use an IP address in the endpoint")
        }
    }

    func write(_ text: String, to name: String) async throws {
        try await effects.files.writeDurably("\(directory)/\(name)", Array(text.utf8), mode: 0o600)
    }

    /// Runs a command of virsh, and returns its output.
    ///
    /// - Parameter accepted: Parts of the error messages that count as success.
    @discardableResult
    func callAsFunction(
        _ command: String, _ options: String..., accepting accepted: [String] = []
    ) async throws -> [UInt8] {
        let arguments: [String] = ["--quiet", "--connect", "\(uri)?pkipath=\(directory)", command] + options
        return try await run("virsh", arguments, as: "virsh \(command)", accepting: accepted)
    }

    /// Runs a program in ``directory``.
    @discardableResult
    func run(
        _ program: String, _ arguments: [String], as action: String, accepting accepted: [String] = []
    ) async throws -> [UInt8] {
        let result: CommandResult
        do {
            let command = Command(program, arguments, environment: environment, workingDirectory: directory)
            result = try await effects.commands.run(command)
        } catch let error as EffectError where error.code == .notFound {
            throw ProviderError(
                .invalid, "\(program) is missing: install it at the hub, and in the OS image of the control plane")
        }
        let message = String(repairing: result.errorOutput)
        if result.isSuccess || accepted.contains(where: { message.contains($0) }) { return result.output }
        let reason = Self.reasons.first { message.contains($0.part) }?.reason ?? .unavailable
        // With the random path, a status would change at each attempt.
        throw ProviderError(reason, failed: action, result.failureReason.replacing(directory + "/", with: ""))
    }
}

public import Alerts
public import CorbelAPI
public import Effects
public import ResourceClient

/// Performs transfers to receivers and to Prometheus with the program `curl`.
public struct CurlSender: Sendable {
    let policy: DestinationPolicy
    /// Where the bodies and CA bundles are while they are needed. Credentials are never in a file.
    let directory: String
    let files: any FileStore
    let commands: any CommandRunner

    public init(policy: DestinationPolicy, directory: String, files: any FileStore, commands: any CommandRunner) {
        self.policy = policy
        self.directory = directory
        self.files = files
        self.commands = commands
    }

    /// Returns once the server has accepted the request, with the body of its response if the request reads that.
    ///
    /// - Parameter uid: The object that the request is for. Only one call at a time may be made for it.
    /// - Throws: ``DeliveryError`` if it has not.
    @discardableResult
    public func send(_ request: CurlRequest, for uid: String, trusting caBundle: String?) async throws -> [UInt8] {
        do {
            let address = try await policy.address(of: request.host)
            let result = try await run(request, for: uid, trusting: caBundle, at: address)
            guard result.isSuccess else { throw DeliveryError(Self.reason(for: result)) }
            guard !result.isTruncated else { throw DeliveryError("the response exceeds 4 MiB") }
            // Redirections are not followed, since they could lead to any address.
            let status = String(repairing: result.output.suffix(3))
            guard status.hasPrefix("2") else { throw DeliveryError("\(request.host) responded with \(status)") }
            return Array(result.output.dropLast(3))
        } catch let error as StatusError {
            throw DeliveryError(error.message)
        } catch let error as EffectError {
            throw DeliveryError("the hub cannot send it; check that curl is installed there: \(error.message)")
        }
    }

    /// After some errors, curl prints advice below the line with the reason.
    private static func reason(for result: CommandResult) -> String {
        let lines = String(repairing: result.errorOutput).split(separator: "\n")
        return lines.first { $0.hasPrefix("curl: (") }.map { String($0) } ?? "curl has failed"
    }

    private func run(
        _ request: CurlRequest, for uid: String, trusting caBundle: String?, at address: IPAddress
    ) async throws
        -> CommandResult
    {
        let own = "\(directory)/\(uid)"
        let (bodyFile, caFile) = (own + "/body", own + "/ca.pem")
        let configuration = try request.configuration(
            address: address, bodyFile: bodyFile, caFile: caBundle == nil ? nil : caFile)
        try await files.makeDirectory(own, mode: 0o700)
        try await files.writeDurably(bodyFile, request.body, mode: 0o600)
        if let bundle = caBundle { try await files.writeDurably(caFile, Array(bundle.utf8), mode: 0o600) }
        let result = try await commands.run(
            Command("curl", ["--disable", "--config", "-"], input: Array(configuration.utf8), outputLimit: 4 << 20))
        // An error here must not cause the notification to be sent again.
        try? await files.remove(own)
        return result
    }
}

extension ResourceClient {
    /// Returns the Secret for a transfer; `nil` if none is named.
    ///
    /// - Throws: ``DeliveryError`` if it does not exist.
    public func credentials(named name: String?, in namespace: String) async throws -> Secret? {
        guard let name else { return nil }
        if let secret = try await find(Secret.self, namespace: namespace, name: name) { return secret }
        throw DeliveryError("the Secret \(name) does not exist; create it")
    }
}

import Alerts
import CorbelAPI
import Effects

/// Performs transfers to receivers with the program `curl`.
struct CurlSender: Sendable {
    let policy: DestinationPolicy
    /// Where the bodies and CA bundles are while they are needed. Credentials are never in a file.
    let directory: String
    let files: any FileStore
    let commands: any CommandRunner

    /// Returns once the receiver has accepted the request. Only one call at a time may be made for a receiver.
    ///
    /// - Throws: ``DeliveryError`` if it has not.
    func send(_ request: CurlRequest, to receiver: AlertReceiver) async throws {
        do {
            let address = try policy.choose(from: try await addresses(of: request.host), of: request.host)
            let result = try await run(request, to: receiver, at: address)
            guard result.isSuccess else { throw DeliveryError(Self.reason(for: result)) }
            // Redirections are not followed, since they could lead to any address.
            let status = String(decoding: result.output, as: UTF8.self)
            guard status.hasPrefix("2") else { throw DeliveryError("\(request.host) responded with \(status)") }
        } catch let error as EffectError {
            throw DeliveryError("the hub cannot send it; check that curl is installed there: \(error.message)")
        }
    }

    /// After some errors, curl prints advice below the line with the reason.
    private static func reason(for result: CommandResult) -> String {
        let lines = String(decoding: result.errorOutput, as: UTF8.self).split(separator: "\n")
        return lines.first { $0.hasPrefix("curl: (") }.map { String($0) } ?? "curl has failed"
    }

    private func addresses(of host: String) async throws -> [IPAddress] {
        if let address = IPAddress(host) { return [address] }
        let result = try await commands.run(Command("getent", ["ahosts", host]))
        return String(decoding: result.output, as: UTF8.self).split(separator: "\n").compactMap { line in
            IPAddress(String(line.prefix { $0 != " " }))
        }
    }

    private func run(
        _ request: CurlRequest, to receiver: AlertReceiver, at address: IPAddress
    ) async throws
        -> CommandResult
    {
        let own = "\(directory)/\(receiver.uid)"
        let (bodyFile, caFile) = (own + "/body", own + "/ca.pem")
        let configuration = try request.configuration(
            address: address, bodyFile: bodyFile, caFile: receiver.caBundle == nil ? nil : caFile)
        try await files.makeDirectory(own, mode: 0o700)
        try await files.writeDurably(bodyFile, request.body, mode: 0o600)
        if let bundle = receiver.caBundle { try await files.writeDurably(caFile, Array(bundle.utf8), mode: 0o600) }
        let result = try await commands.run(
            Command("curl", ["--disable", "--config", "-"], input: Array(configuration.utf8), outputLimit: 4096))
        // An error here must not cause the notification to be sent again.
        try? await files.remove(own)
        return result
    }
}

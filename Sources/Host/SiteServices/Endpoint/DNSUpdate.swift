import CorbelAPI
import Effects

/// A message that replaces all addresses of a name at once (RFC 2136).
struct DNSUpdate: Sendable, Hashable {
    let name: String
    /// Never empty.
    let addresses: [IPAddress]
    let settings: DynamicDNS
    let key: TSIGKey

    /// The input of `nsupdate`. It contains the key, which is therefore in no argument list and no file.
    private var script: String {
        let header = [
            "server \(settings.server) \(settings.port)", "zone \(settings.zone).",
            "key \(key.algorithm):\(key.name) \(key.secret)", "update delete \(name). A", "update delete \(name). AAAA",
        ]
        let records = addresses.map { address in
            "update add \(name). \(settings.ttlSeconds) \(address.bytes.count == 4 ? "A" : "AAAA") \(address)"
        }
        return (header + records + ["send\n"]).joined(separator: "\n")
    }

    /// Sends the message over TCP, and returns why it has failed; `nil` if the server has accepted it.
    func send(with commands: any CommandRunner) async throws -> String? {
        do {
            let command = Command("nsupdate", ["-v", "-t", "10"], input: Array(script.utf8), timeout: .seconds(30))
            let result = try await commands.run(command)
            guard !result.isSuccess else { return nil }
            return "\(settings.server): \(result.failureReason.replacing(key.secret, with: "..."))"
        } catch let error as EffectError {
            guard error.code == .notFound else { return "\(settings.server): \(error.message)" }
            return "the leader's OS image has no nsupdate; add the package bind9-dnsutils or bind-utils"
        }
    }
}

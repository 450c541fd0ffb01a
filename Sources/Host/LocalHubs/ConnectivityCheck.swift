import Components
public import CorbelAPI
import Effects
public import HostStorage
import HubConnection
import HubSync
public import LocalUI
import PKI
import WebUI

/// Follows the way to a hub step by step: DNS, the proxy or a direct connection, the clock, and TLS. It sends the hub
/// no credentials.
public struct ConnectivityCheck: Sendable {
    private struct Failure: Error, CustomStringConvertible {
        let step: String
        let message: String

        var description: String { "\(step): \(message)" }
    }

    let url: String
    let site: SiteProperties
    let effects: HostEffects

    public init(url: String, site: SiteProperties, effects: HostEffects) {
        self.url = url
        self.site = site
        self.effects = effects
    }

    private var server: String { ServerURL(root: url)?.host ?? "" }
    private var proxy: ServerURL? { site.proxy?.url(for: server) }
    private var connectionStep: String { proxy == nil ? "Connection" : "Proxy" }

    /// Returns the steps up to the first that fails.
    ///
    /// - Parameter ca: The hub's CA; `nil` for the one that the hub offers.
    public func steps(trusting ca: [UInt8]?) async throws -> [LocalStatus.Line] {
        let passed = ["DNS", connectionStep, "Clock", "TLS"].map { LocalStatus.Line($0, DisplayStatus(.success, "OK")) }
        do {
            let offered = try await offer()
            if let failure = clockFailure(hubTime: offered.time) { throw failure }
            try await checkTLS(trusting: ca ?? Array(offered.ca.utf8))
            return passed
        } catch let failure as Failure {
            let last = LocalStatus.Line(failure.step, DisplayStatus(.danger, "Failed", detail: failure.message))
            return Array(passed.prefix { $0.name != failure.step }) + [last]
        }
    }

    /// Returns the hub's CA in PEM format, if it has this fingerprint and all steps pass.
    ///
    /// - Parameter setsClock: Whether a wrong clock is set to the time that this CA signs.
    public func ca(matching fingerprint: PairingCode, setsClock: Bool = false) async throws -> String {
        let (text, time) = try await offer()
        // Only that one certificate: an attacker could append another.
        let offered = SiteProperties.certificates(in: text) ?? []
        guard let ca = offered.first, fingerprint.matches(try CertificateInfo(pem: PEM(text: ca)).fingerprint) else {
            throw FormError("The CA of \(url) has another fingerprint. Check it, and the URL.", field: "fingerprint")
        }
        if let failure = clockFailure(hubTime: time) {
            guard setsClock else { throw failure }
            let signed = try? await HubTime(
                signedBy: [CertificateInfo(pem: PEM(text: ca))], from: url, through: client(as: unverified),
                effects: effects)
            guard let signed else { throw failure }
            try await TimeService(effects: effects).set(signed.now(by: effects.time))
        }
        try await checkTLS(trusting: Array(ca.utf8))
        return ca
    }

    /// Takes the steps up to the connection. Nothing in the response can be trusted.
    private func offer() async throws -> (ca: String, time: Timestamp) {
        try await resolve(proxy?.host ?? server)
        let response = try await connect()
        let json = try? JSONValue(parsing: response.body)
        guard let ca = json?["ca"]?.stringValue, let time = Timestamp(rfc3339: json?["time"]?.stringValue ?? "") else {
            let message = "\(url) responds with status \(response.status), but not like a hub. Check the URL."
            throw Failure(step: connectionStep, message: message)
        }
        return (ca, time)
    }

    private func clockFailure(hubTime time: Timestamp) -> Failure? {
        let now = effects.time.now
        guard max(now - time, time - now) > CertificateAuthority.backdating else { return nil }
        let message = "This host has \(now), and the hub \(time). Set a time server, or the clock."
        return Failure(step: "Clock", message: message)
    }

    private func resolve(_ name: String) async throws {
        guard IPAddress(name) == nil else { return }
        let result = try? await effects.commands.run(Command("getent", ["ahosts", "--", name], timeout: .seconds(15)))
        guard result?.isSuccess != true else { return }
        throw Failure(step: "DNS", message: "\(name) has no address. Check the name, and the DNS servers.")
    }

    private var unverified: ClientIdentity {
        var identity = ClientIdentity()
        identity.verifiesServer = false
        return identity
    }

    private func connect() async throws -> HTTPResponse {
        do {
            return try await request(as: unverified)
        } catch let error as StatusError {
            if case .tls(let reason)? = error.connectionFailure {
                throw Failure(step: connectionStep, message: "\(url) does not speak TLS: \(reason). Check its port.")
            }
            let advice = proxy.map { "the proxy \($0.host):\($0.port), its password, and that it allows the hub" }
            let message = "\(error.message). Check \(advice ?? "the URL, the gateway and the firewall")."
            throw Failure(step: connectionStep, message: message)
        }
    }

    private func checkTLS(trusting ca: [UInt8]) async throws {
        do {
            _ = try await request(as: ClientIdentity(caBundle: ca))
        } catch let error as StatusError {
            let advice = "Use a name from the hub's `--tls-san`. A proxy needs a DNS name, and must not intercept TLS."
            throw Failure(step: "TLS", message: "\(error.message). \(advice)")
        }
    }

    private func request(as identity: ClientIdentity) async throws -> HTTPResponse {
        let request = HTTPRequest("GET", url + HubMessage.caPath, timeout: .seconds(10))
        return try await client(as: identity).send(request, limit: 64 << 10)
    }

    private func client(as identity: ClientIdentity) throws -> any HTTPClient {
        var routed = identity.routed(to: server, by: site)
        routed.sharesConnections = false
        routed.retriesConnections = false
        return try effects.httpClient(routed)
    }
}

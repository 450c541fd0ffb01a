public import CorbelAPI
import Digests
public import Effects
import HostStateMachine
public import HostStorage
import HubSync
public import PKI

/// A reading of the hub's clock, which stays valid when the host's clock is set.
public struct HubTime: Sendable, Hashable {
    /// An attacker can hold a response back for this long, and so make its time wrong by as much.
    private static let timeout = Duration.seconds(15)
    private static let months: [Substring] = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]

    private let reading: Timestamp
    /// The host's uptime at the reading.
    public let uptime: Duration

    /// Reads a header such as `Date: Sun, 06 Nov 1994 08:49:37 GMT`. Only the server's certificate vouches for the
    /// header, so it may be compared with the host's clock but must never set it.
    init?(dateOf response: HTTPResponse, uptime: Duration) {
        let words = (response.header("Date") ?? "").split(separator: " ")
        guard words.count == 6, let index = Self.months.firstIndex(of: words[2]),
            let date = Timestamp(rfc3339: "\(words[3])-\(index < 9 ? "0" : "")\(index + 1)-\(words[1])T\(words[4])Z")
        else { return nil }
        (reading, self.uptime) = (date, uptime)
    }

    /// Requests a `SignedTime`. The request has no secret, so `client` need not verify the server.
    ///
    /// - Throws: `unauthorized` if none of the keys has signed the response.
    public init(
        signedBy cas: [CertificateInfo], or revisionKey: SignatureVerifier? = nil, from hubURL: String,
        through client: any HTTPClient, effects: HostEffects
    ) async throws {
        let (nonce, start) = (SHA256Digest.hexadecimal(of: effects.random.bytes(32)), effects.time.uptime)
        let request = HTTPRequest("GET", "\(hubURL)\(HubMessage.caPath)?nonce=\(nonce)", timeout: Self.timeout)
        // The timeout of a request does not end a body that trickles in.
        let response: HTTPResponse? = try await firstResult(of: [
            { try await client.send(request, limit: 64 << 10) },
            {
                try await effects.time.sleep(for: Self.timeout)
                return nil
            },
        ])
        uptime = effects.time.uptime
        guard let response, uptime - start <= Self.timeout else {
            throw StatusError(.timeout, "\(hubURL) did not respond in time")
        }
        let statement = try response.document(from: hubURL)
        guard let time = SignedTime.time(in: statement, nonce: nonce, cas: cas, revisionKey: revisionKey) else {
            throw StatusError(
                .unauthorized,
                "no trusted key has signed the time of \(hubURL): check the hub's clock, and that the host has the "
                    + "hub's pki/ca.pem")
        }
        reading = time
    }

    /// Returns what the hub's clock shows now.
    public func now(by time: any TimeSource) -> Timestamp { reading + (time.uptime - uptime) }

    public func agrees(with time: any TimeSource) -> Bool {
        max(now(by: time) - time.now, time.now - now(by: time)) <= HostClock.tolerance
    }
}

import CorbelAPI
import PKI
import TestSupport

@testable import HTTPServer

/// Client certificates of one CA.
struct TestCertificates {
    private let ca: CertificateAuthority
    private let clock = ManualClock()
    private let random = CountedRandom()

    init() throws { ca = try .selfSigned(commonName: "test", now: clock.now, random: random) }

    /// Returns a client with a new certificate for a user.
    func peer(_ user: String) throws -> Peer {
        let issued = try ca.issue(.client(user), now: clock.now, validity: .seconds(3600), random: random)
        let lines = issued.certificate.text.split(separator: "\n").filter { !$0.hasPrefix("-") }
        return Peer(source: "192.0.2.1", certificate: Base64.decode(lines.joined()))
    }
}

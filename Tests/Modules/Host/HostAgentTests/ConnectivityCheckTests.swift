import CorbelAPI
import Effects
import HostStorage
import LocalUI
import PKI
import TestSupport
import Testing
import WebUI

@testable import LocalHubs

@Suite struct ConnectivityCheckTests {
    private func check(failing step: String, ca: String = "CA") throws -> ConnectivityCheck {
        var effects = try TestHost(commands: RecordedCommands(.exited(step == "DNS" ? 2 : 0))).effects
        let time = ManualClock.start + .seconds(step == "Clock" ? 3600 : 0)
        let offer: JSONValue = ["ca": .string(ca), "time": .string(time.rfc3339)]
        effects.httpClient = { identity in
            ScriptedHTTPClient { _ in
                if identity.proxy != nil || step == "TLS" && identity.verifiesServer {
                    throw StatusError(.timeout, "no")
                }
                return HTTPResponse(status: 200, body: offer.encoded)
            }
        }
        let site: JSONValue = step == "Proxy" ? ["proxy": ["httpProxy": "http://proxy:3128"]] : [:]
        return ConnectivityCheck(url: "https://hub:7443", site: SiteProperties(json: site), effects: effects)
    }

    @Test("The check ends with the step that fails", arguments: ["DNS", "Proxy", "Clock", "TLS"])
    func names(step: String) async throws {
        let last = try await check(failing: step).steps(trusting: nil).last
        #expect(last?.name == step && last?.status.tone == .danger)
    }

    @Test("Pairing trusts only the CA with the fingerprint")
    func pinsCA() async throws {
        let cas = try ["hub", "attacker"].map {
            try CertificateAuthority.selfSigned(commonName: $0, now: ManualClock.start, random: CountedRandom())
        }
        let check = try self.check(failing: "", ca: cas.map(\.certificate.text).joined(separator: "\n"))
        let trusted = try await check.ca(matching: PairingCode(ofKey: cas[0].info.fingerprint))
        #expect([trusted] == SiteProperties.certificates(in: cas[0].certificate.text))
        let wrong = PairingCode(ofKey: String(repeating: "0", count: 64))
        await #expect(throws: FormError.self) { try await check.ca(matching: wrong) }
    }
}

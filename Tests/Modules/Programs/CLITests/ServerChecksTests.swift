import CorbelAPI
import Effects
import Reports
import Testing

@testable import CLI

@Suite("Checks of the server")
struct ServerChecksTests {
    let now = Timestamp(seconds: 1_000_000)

    @Test("The failed checks of /readyz are listed")
    func listsFailedReadinessChecks() {
        let body = "[+]ping ok\n[-]audit failed: the hub's disk is full\nreadyz check failed\n"
        let check = ServerChecks.ready(HTTPResponse(status: 503, body: Array(body.utf8)))
        #expect(check.level == .failure && check.message == "audit failed: the hub's disk is full", "\(check)")
        #expect(ServerChecks.ready(HTTPResponse(status: 200)).level == .ok)
    }

    @Test("A certificate that expires soon causes a warning")
    func warnsBeforeCertificateExpires() {
        #expect(ServerChecks.certificate(until: now + .seconds(86_400), now: now).level == .warning)
        #expect(ServerChecks.certificate(until: now + .seconds(86_400 * 60), now: now).level == .ok)
    }
}

import CorbelAPI
import Testing

@testable import HostAgent

@Suite("Repeated refusals by a server")
struct LoggedRefusalsTests {
    @Test("A refusal is reported once, and again after its message changes or a request succeeds")
    func reportsOnce() {
        var refusals = LoggedRefusals()
        func isNews(_ reason: StatusError.Reason, _ message: String, of part: String = "link") -> Bool {
            refusals.isNews(StatusError(reason, message), of: part)
        }
        #expect(isNews(.invalid, "one"))
        #expect(!isNews(.invalid, "one"))
        #expect(isNews(.invalid, "one", of: "access"))
        #expect(!isNews(.serviceUnavailable, "no connection") && !isNews(.conflict, "it has changed"))
        #expect(!isNews(.invalid, "one"), "a lost connection in between does not count")
        #expect(isNews(.invalid, "two"))
        refusals.end(of: "link")
        #expect(isNews(.invalid, "two"))
    }
}

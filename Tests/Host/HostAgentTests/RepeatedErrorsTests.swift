import CorbelAPI
import Testing

@testable import HostAgent

@Suite("Repeated errors")
struct RepeatedErrorsTests {
    @Test("An error is reported once, and again after its message changes or a request succeeds")
    func reportsOnce() {
        var errors = RepeatedErrors()
        func isNew(_ reason: StatusError.Reason, _ message: String, of operation: String = "link") -> Bool {
            errors.isNew(StatusError(reason, message), of: operation)
        }
        #expect(isNew(.invalid, "one"))
        #expect(!isNew(.invalid, "one"))
        #expect(isNew(.invalid, "one", of: "access"))
        #expect(!isNew(.serviceUnavailable, "no connection") && !isNew(.conflict, "it has changed"))
        #expect(!isNew(.invalid, "one"), "a lost connection in between does not count")
        #expect(isNew(.invalid, "two"))
        errors.clear(for: "link")
        #expect(isNew(.invalid, "two"))
    }
}

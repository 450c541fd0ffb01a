import APIServer
import CorbelAPI
import Testing
import WebUI

@testable import Console

@Suite("The audit log in the console")
struct AuditPageTests {
    @Test("Records are escaped, a hidden user is explained, and the next page keeps the conditions")
    func showsRecords() async throws {
        let record: JSONValue = ["verb": "delete", "path": "/<script>", "code": 403]
        let results = FixedResponse(json: ["items": [record], "continue": "1-900"])
        let console = try await TestConsole(handlers: { _ in ["/admin/v1/audit": results] })
        let page = await console.get("/audit?outcome=denied").main
        let expected = ["/&lt;script&gt;", "Someone outside this tenant", "outcome=denied&amp;continue=1-900"]
        #expect(expected.allSatisfy { page.contains($0) }, "\(page)")
        #expect(await console.get("/audit?from=yesterday").status == 400)
    }
}

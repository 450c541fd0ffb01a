import Effects
import Testing

@testable import Networking

@Suite struct ProtocolUpgradeTests {
    @Test("The bytes after the head of an upgrade are kept, and a refusal is awaited in full")
    func parsesResponses() {
        func response(_ text: String) -> HTTPResponse? { ProtocolUpgrade.response(in: Array(text.utf8)) }
        #expect(response("HTTP/1.1 101 Switching Protocols\r\nUpgrade: SPDY/3.1\r\n") == nil)
        let upgraded = response("HTTP/1.1 101 Switching Protocols\r\nUpgrade: SPDY/3.1\r\n\r\nab")
        #expect(upgraded?.status == 101 && upgraded?.header("upgrade") == "SPDY/3.1" && upgraded?.body == [97, 98])
        #expect(response("HTTP/1.1 403 Forbidden\r\nContent-Length: 3\r\n\r\nab") == nil)
        #expect(response("HTTP/1.1 403 Forbidden\r\nContent-Length: 3\r\n\r\nabc")?.status == 403)
    }

    @Test("A header field cannot add another")
    func dropsLineBreaks() {
        let head = ProtocolUpgrade.head("GET / HTTP/1.1", [.init("A", "b\r\nImpersonate-User: x"), .init("C", "d")])
        #expect(head == Array("GET / HTTP/1.1\r\nC: d\r\n\r\n".utf8))
    }
}

import CorbelAPI
import HubSync
import Testing

@Suite("Messages of a session")
struct HubMessageTests {
    @Test("Each message is one line, and is read as it was written")
    func roundTrips() throws {
        var instructions = HostInstructions(EdgeHost(namespace: "default", name: "h"))
        instructions.resourceVersion = "7"
        instructions.isFenced = true
        instructions.restore = RestoreRequest(json: ["id": "r"])
        instructions.requests = ["logs": ["id": "1"]]
        var messages: [HubMessage] = [
            .hello(heartbeatInterval: .seconds(50), reconnectWindow: .milliseconds(1500)), .host(instructions), .resync,
            .connect(cluster: "shop", id: "a\nb"), .dryRun(id: "1"),
            .changed(CertificateSigningRequest.key(name: "ada"), resourceVersion: nil),
        ]
        for kind in HubMessage.reportedKinds {
            messages.append(.changed(ObjectKey(kind, namespace: "default", name: "a"), resourceVersion: "2"))
        }
        for message in messages {
            let line = message.line
            #expect(line.firstIndex(of: 0x0A) == line.count - 1)
            #expect(try HubMessage(json: JSONValue(parsing: line)) == message)
        }
    }

    @Test("Types and kinds of a later release are skipped")
    func skipsUnknownMessages() {
        #expect(HubMessage(json: ["type": "novelty"]) == nil)
        #expect(HubMessage(json: ["type": "changed", "kind": "Novelty", "name": "a"]) == nil)
    }

    @Test("A hub can make a host neither spin nor wait for days")
    func boundsIntervals() {
        let hello = HubMessage(json: [
            "type": "hello", "heartbeatMilliseconds": 0, "reconnectMilliseconds": 999_999_999,
        ])
        #expect(hello == .hello(heartbeatInterval: .milliseconds(100), reconnectWindow: .seconds(60)))
    }
}

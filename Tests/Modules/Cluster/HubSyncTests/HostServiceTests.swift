import CorbelAPI
import HubSync
import Testing

@Suite("The services of a host's agent")
struct HostServiceTests {
    @Test("A request reaches the host unchanged")
    func roundTrips() throws {
        let query = ["unit": "kubelet", "boot": "-1", "until": "2026-01-01T00:00:00Z", "search": "a b"]
        for service in [HostService.shell(user: "ada"), .journal(try JournalQuery { query[$0] }), .start(unit: "a")] {
            #expect(HubMessage(json: HubMessage.serve(service, id: "1").json) == .serve(service, id: "1"))
        }
    }

    @Test(
        "A bad parameter of a journal is refused by name",
        arguments: [
            ("unit", "a b"), ("unit", "*"), ("boot", "1"), ("since", "yesterday"), ("lines", "0"), ("search", "\n"),
        ])
    func refusesBadQueries(name: String, value: String) {
        let error = #expect(throws: StatusError.self) { try JournalQuery { $0 == name ? value : nil } }
        #expect(error?.message.hasPrefix("\(name): ") == true)
    }

    @Test("The frames of a terminal are found wherever its chunks end", arguments: 1...9)
    func decodesFrames(chunkSize: Int) {
        let inputs: [TerminalInput] = [.keys([0, 1, 2]), .resize(columns: 300, rows: 40), .keys([]), .keys([9])]
        let bytes = [7, 0, 1, 0] + inputs.flatMap(\.frame)
        var decoder = TerminalInput.Decoder()
        let chunks = stride(from: 0, to: bytes.count, by: chunkSize).map {
            Array(bytes.dropFirst($0).prefix(chunkSize))
        }
        #expect(chunks.flatMap { decoder.decode($0) } == inputs)
    }
}

import ControllerRuntime
import CorbelAPI
import Effects
import Logging
import ResourceClient
import TestSupport
import Testing

@Suite("Errors of background loops")
struct ObjectErrorsTests {
    private static let errors: [(any Error, [String])] = [
        (StatusError(.invalid, "it is too large"), ["cannot sync: it is too large"]),
        (EffectError(.ioError, "/var/lib/corbel is damaged"), ["cannot sync: see the hub's log"]),
        (StatusError(.conflict, "it has changed"), []),
    ]

    @Test("An error ends no loop, and its object gets an Event without the hub's details", arguments: errors)
    func recordsEvent(error: any Error, messages: [String]) async throws {
        let client: any ResourceClient = try await FaultyClient(time: ManualClock())
        let errors = ObjectErrors(of: "test", client: client, time: ManualClock(), logger: Logger(label: "test"))
        try await errors.isolating(PackRegistry(namespace: "default", name: "charts"), to: "sync") { throw error }
        let events = try await client.list(Event.self, namespace: "default")
        #expect(events.map { $0.json["message"]?.stringValue } == messages)
        #expect(events.allSatisfy { $0.json["involvedObject", "name"] == "charts" })
    }
}

import Components
import ContentDistribution
import CorbelAPI
import Effects
import HostStateMachine
import HubConnection
import PKI
import Synchronization
import TestSupport
import Testing

@testable import HostAgent
@testable import HostStorage

@Suite("Inventory reports to the hub", .timeLimit(.minutes(1)))
struct InventoryReporterTests {
    private static let files = TestHost.registeredFiles.merging([
        "/proc/meminfo": "MemTotal:        2048 kB\nMemFree: 1 kB\n",
        "/proc/cpuinfo": "processor\t: 0\nprocessor\t: 1\n",
    ]) { $1 }

    private func reporter(_ host: TestHost) async throws -> InventoryReporter {
        let hub = host.hub
        let registration = try await hub.register()
        var slots = HostSlots()
        slots.a = SlotContent(version: "1.0.0", digest: "sha256:one", isComplete: true)
        let facts = HostFacts(
            booted: .a, bootID: "boot-1", slots: slots, bootBlocks: BootBlocks(first: [], second: []), journal: nil,
            hasDatastoreMember: false)
        let record = StateStore(directory: "/var/lib/corbel", files: host.effects.files)
        try await record.prepare()
        let images = HostImages(
            keyDirectory: record.trustedKeyDirectory, files: host.effects.files, slots: host.effects.slots,
            logger: RecordedLog().logger)
        return InventoryReporter(
            registration: registration, facts: facts, effects: host.effects, record: record, hub: hub, images: images)
    }

    /// Runs the reporter during `body`.
    private func running(_ reporter: InventoryReporter, _ body: () async throws -> Void) async throws {
        // Cancelled at the end.
        async let _ = ComponentRuntime(time: reporter.effects.time, logger: RecordedLog().logger).run([reporter])
        try await body()
    }

    @Test("The report contains the slot, the boot ID and the size of the machine")
    func reportsInventory() async throws {
        let host = try TestHost(files: Self.files) { _ in
            HTTPResponse(Unstructured(EdgeHost(namespace: "default", name: "host-1")).json)
        }
        try await running(try await reporter(host)) { _ = await host.time.waitForSleepers(1) }
        let request = try #require(host.httpClient.calls.last)
        #expect(request.method == "PATCH")
        #expect(request.url.contains("/namespaces/default/edgehosts/host-1/status"))
        let status = try JSONValue(parsing: request.body)["status"]
        #expect(status?["bootID"] == "boot-1")
        #expect(status?["os"] == ["slot": "A", "version": "1.0.0", "digest": "sha256:one"])
        let inventory = try #require(status?["inventory"])
        #expect(inventory["memoryBytes"] == 2_097_152 && inventory["processors"] == 2)
        #expect(inventory["slotBytes"] == .integer(4 << 30))
        let room = try #require(inventory["imageRoomBytes"]?.intValue)
        #expect(room % (256 << 20) == 0, "a value that changes all the time is rounded")
    }

    @Test("A key that is added is reported within a minute, and a damaged one does not hold up the report")
    func reportsKeys() async throws {
        let host = try TestHost(files: Self.files) { _ in
            HTTPResponse(Unstructured(EdgeHost(namespace: "default", name: "host-1")).json)
        }
        var reporter = try await reporter(host)
        let (key, directory) = (try Signer().verifier, reporter.record.trustedKeyDirectory)
        try await host.effects.files.makeDirectory(directory, mode: 0o700)
        for (text, reported) in [("damaged", []), (try key.pem.text, [key.keyID])] {
            try await host.effects.files.writeDurably("\(directory)/a.pem", Array(text.utf8), mode: 0o600)
            try await reporter.reconcile()
            let request = try #require(host.httpClient.calls.last { $0.method == "PATCH" })
            #expect(EdgeHost(json: try JSONValue(parsing: request.body)).inventory.imageKeys == reported)
        }
    }

    @Test("A failed report is retried after 5 seconds, and a successful one only if the EdgeHost has lost it")
    func retriesAndRepeats() async throws {
        let isUp = Mutex(false)
        let host = try TestHost(files: Self.files) { _ in
            guard isUp.withLock({ $0 }) else { throw StatusError(.serviceUnavailable, "no connection") }
            return HTTPResponse(Unstructured(EdgeHost(namespace: "default", name: "host-1")).json)
        }
        let reporter = try await reporter(host)
        func reports() -> Int { host.httpClient.calls.count { $0.method == "PATCH" } }
        try await running(reporter) {
            #expect(await host.time.waitForSleepers(1))
            let attempt = host.httpClient.calls.count
            await host.time.advance(by: .seconds(5))
            #expect(host.httpClient.calls.count == attempt * 2)
            isUp.withLock { $0 = true }
            await host.time.advance(by: .seconds(5))
            #expect(reports() == 1)
            await host.time.advance(by: .seconds(3600))
            #expect(host.httpClient.calls.count == attempt * 2 + 2)
            reporter.hub.session.push(TestHost.greeting())
            try await until { reports() == 2 }
        }
    }

    @Test("An error from the hub fails the pass")
    func throwsOnPermanentError() async throws {
        let host = try TestHost(files: Self.files) { _ in
            HTTPResponse(StatusError(.forbidden, "not yours").json, status: 403)
        }
        var reporter = try await reporter(host)
        let error = await #expect(throws: StatusError.self) { try await reporter.reconcile() }
        #expect(error?.reason == .forbidden)
    }
}

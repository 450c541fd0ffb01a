import Effects
import HostStateMachine
import HostStorage
import Synchronization
import TestSupport
import Testing

@testable import HostAgent

@Suite("Import of the system's container images", .timeLimit(.minutes(1)))
struct ImageImportTests {
    /// Returns these states in turn; `nil` stands for an error.
    private final class ChangingServices: ServiceSupervisor {
        let started = RecordedRestarts()
        private let states: Mutex<[ServiceState?]>

        init(_ states: [ServiceState?]) { self.states = Mutex(states) }

        func start(_ service: String) async throws { started.add(service) }
        func stop(_ service: String) async throws {}
        func restart(_ service: String) async throws {}

        func state(of service: String) async throws -> ServiceState {
            guard let state = states.withLock({ $0.isEmpty ? .inactive : $0.removeFirst() }) else {
                throw EffectError(.ioError, "systemctl cannot connect to systemd")
            }
            return state
        }
    }

    @Test("The host's tasks wait until the import has ended", arguments: [ServiceState.active, .failed])
    func waitsForImport(end: ServiceState) async throws {
        let host = try TestHost()
        var effects = host.effects
        effects.services = ChangingServices([.activating, nil, .activating, end])
        let images = ImageImport(effects: effects, logger: host.logger)
        async let done: Void = images.waitUntilDone()
        for _ in 1...3 {
            #expect(await host.time.waitForSleepers(1))
            host.time.pass(.seconds(5))
        }
        try await done
    }

    @Test("Tasks wait for at most an hour, however long the machine has been up")
    func waitsAtMostOneHour() async throws {
        var host = try TestHost(services: .activating)
        let clock = SkippingClock()
        try await clock.sleep(for: .seconds(10_000))
        host.skippingTime = clock
        try await ImageImport(effects: host.effects, logger: host.logger).waitUntilDone()
        #expect(clock.uptime == .seconds(13_600))
    }

    @Test("An import that has not run yet is started, and one that has ended is not", arguments: [true, false])
    func startsPendingImport(hasEnded: Bool) async throws {
        let host = try TestHost()
        let services = ChangingServices([hasEnded ? .active : .inactive])
        var effects = host.effects
        effects.services = services
        try await ImageImport(effects: effects, logger: host.logger).waitUntilDone()
        #expect(services.started.names == (hasEnded ? [] : ["corbel-images"]))
    }

    @Test("A failed import of the next OS image's images says why")
    func failsWithReason() async throws {
        var host = try TestHost()
        host.inactiveSlot = RecordedCommands(.exited(1), errorOutput: "ctr: no space left on device")
        let images = ImageImport(effects: host.effects, logger: host.logger)
        let message = "cannot import the container images of the new OS image: ctr: no space left on device"
        await #expect(throws: HostFailure(.commandFailed, message)) { try await images.importFromInactiveSlot() }
    }
}

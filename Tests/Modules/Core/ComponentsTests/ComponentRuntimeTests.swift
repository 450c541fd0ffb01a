import CorbelAPI
import Effects
import Logging
import TestSupport
import Testing

@testable import Components

@Suite("The runtime of components", .timeLimit(.minutes(1)))
struct ComponentRuntimeTests {
    /// Counts its passes, and fails while it has an error.
    private struct Counter: Component {
        let name = "counter"
        var interval: Duration?
        let source = Observed(0)
        let passes = Observed(0)
        let error = Observed<StatusError?>(nil)

        var inputs: [Input] { [Input(source) { $0 / 10 }] }

        func reconcile() async throws {
            passes.change { $0 += 1 }
            if let error = error.value { throw error }
        }
    }

    private let time = ManualClock()
    private let runtime: ComponentRuntime

    init() { runtime = ComponentRuntime(time: time, logger: Logger(label: "") { _ in SwiftLogNoOpLogHandler() }) }

    /// Lets the component fail for the whole grace period.
    private func outlastGracePeriod() async {
        for _ in 0..<Int(ComponentStatus.gracePeriod / ComponentRuntime.retryInterval) {
            await time.waitForSleeper()
            #expect(runtime.failures == [])
            await time.advance(by: ComponentRuntime.retryInterval)
        }
        await time.waitForSleeper()
    }

    @Test("A change of an input starts a pass")
    func wakesOnInput() async throws {
        let counter = Counter()
        async let _ = runtime.run([counter])
        await counter.passes.wait { $0 == 1 }
        counter.source.change { $0 = 10 }
        await counter.passes.wait { $0 == 2 }
    }

    @Test("A component is reported after its grace period, until a pass succeeds")
    func reportsFailure() async throws {
        let counter = Counter(interval: .seconds(3600))
        counter.error.change { $0 = StatusError(.invalid, "broken") }
        async let _ = runtime.run([counter])
        await outlastGracePeriod()
        #expect(runtime.failures == [ComponentFailure(name: "counter", message: "broken")])
        counter.error.change { $0 = nil }
        let passes = counter.passes.value
        await time.advance(by: .seconds(30))
        await counter.passes.wait { $0 > passes }
        try await until { runtime.failures.isEmpty }
    }

    @Test("Passes that each fail after a command's timeout are reported", arguments: [PassDeadline.standard, .never])
    func reportsSlowFailures(deadline: PassDeadline) {
        var status = ComponentStatus(deadline: deadline)
        let areNew = [0, 65, 130].map { (start: Int) in
            status.startPass(at: .seconds(start))
            return status.record("timed out", at: .seconds(start + 60))
        }
        #expect(areNew == [true, false, false])
        status.startPass(at: .seconds(195))
        #expect(status.failure(at: .seconds(256)) == "timed out")
        // Only a server succeeds by staying busy.
        #expect((status.failure(at: .seconds(300)) == nil) == (deadline == .never))
    }

    @Test("Periodic work that hangs is reported at its deadline, and a server is not")
    func reportsHang() async throws {
        let started = Observed(0)
        let hang: @Sendable () async -> Void = {
            started.change { $0 += 1 }
            await Signal().wait()
        }
        let server = Service("server") {
            try await runtime.adoptingPeriodicWork {
                try await runPeriodically(to: "sweep", every: .seconds(1), time: time, logger: Logger(label: ""), hang)
            }
        }
        async let _ = runtime.run([server])
        await started.wait { $0 == 1 }
        time.pass(.seconds(7199))
        #expect(runtime.failures == [])
        time.pass(.seconds(1))
        #expect(runtime.failures.map { $0.name } == ["sweep"])
    }

    @Test("A server that is down is no failure of the component")
    func ignoresOutages() async throws {
        let counter = Counter()
        counter.error.change { $0 = StatusError(.serviceUnavailable, "the hub is down") }
        async let _ = runtime.run([counter])
        await outlastGracePeriod()
        #expect(runtime.failures == [] && counter.passes.value > 20)
    }
}

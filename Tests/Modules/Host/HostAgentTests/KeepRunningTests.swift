import Effects
import ResourceClient
import TestSupport
import Testing

@Suite("Components of the agent", .timeLimit(.minutes(1)))
struct KeepRunningTests {
    @Test("An error that returns at each start is logged once, and again if the component has worked in between")
    func logsRepeatedErrorOnce() async throws {
        let (time, log) = (ManualClock(), RecordedLog())
        let start = time.uptime
        try await runTogether([
            {
                try await keepRunning("prober", time: time, logger: log.logger) {
                    // The fourth start succeeds.
                    if time.uptime - start == .seconds(15) { try await time.sleep(for: .seconds(3600)) }
                    throw EffectError(.noSpace, "the disk is full")
                }
            },
            {
                for _ in 0..<3 { await time.advance(by: .seconds(5)) }
                #expect(log.messages == ["restarting a component component=prober error=the disk is full"])
                await time.advance(by: .seconds(3600))
                #expect(log.messages.count == 2)
            },
        ])
    }
}

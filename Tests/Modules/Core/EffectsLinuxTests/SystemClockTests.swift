import CorbelAPI
import Effects
import EffectsLinux
import Testing

@Suite("Clocks and randomness")
struct SystemClockTests {
    let clock = SystemClock()
    private static let clocks: [any TimeSource] = [SystemClock(), SystemClock().countingSuspension]

    @Test("The time of day is that of the system")
    func matchesSystemTime() async throws {
        let before = clock.now
        let result = try await SubprocessRunner().run(Command("date", ["-u", "+%Y-%m-%dT%H:%M:%SZ"]))
        let after = clock.now
        let text = String(decoding: result.output.dropLast(), as: UTF8.self)
        let printed = try #require(Timestamp(rfc3339: text))
        // `date` prints whole seconds.
        #expect(printed > before - .seconds(1) && printed <= after)
    }

    @Test("A sleep lasts at least its duration in uptime", arguments: clocks)
    func sleepsAtLeastDuration(clock: any TimeSource) async throws {
        let before = clock.uptime
        try await clock.sleep(for: .milliseconds(20))
        #expect(clock.uptime - before >= .milliseconds(20))
    }

    @Test("A cancelled sleep ends with a CancellationError", arguments: clocks)
    func cancelledSleepThrows(clock: any TimeSource) async throws {
        await #expect(throws: CancellationError.self) {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await clock.sleep(for: .seconds(300)) }
                group.cancelAll()
                try await group.waitForAll()
            }
        }
    }

    @Test("Random bytes have the requested count", arguments: [0, 1, 7, 8, 9, 1000])
    func returnsRequestedByteCount(count: Int) {
        #expect(SystemRandom().bytes(count).count == count)
    }

    @Test("Random identifiers are UUIDs of version 4, and differ")
    func generatesVersion4UUIDs() throws {
        let texts = (0..<100).map { _ in SystemRandom().uuid() }
        #expect(Set(texts).count == 100)
        let form = /[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}/
        #expect(texts.allSatisfy { $0.wholeMatch(of: form) != nil })
    }

    @Test("The same random bytes give the same identifiers")
    func uuidsDependOnlyOnBytes() {
        struct Fixed: RandomSource {
            func bytes(_ count: Int) -> [UInt8] { (0..<count).map { UInt8($0 * 17 & 0xFF) } }
        }
        #expect(Fixed().uuid() == "00112233-4455-4677-8899-aabbccddeeff")
    }
}

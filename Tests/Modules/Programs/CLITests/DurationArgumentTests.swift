import ArgumentParser
import Testing

@testable import CLI

@Suite("Durations on the command line")
struct DurationArgumentTests {
    @Test(
        "Go's notation and days are accepted",
        arguments: [
            ("90s", 90), ("5m", 300), ("1h30m", 5400), ("7d", 604_800), ("0s", 0),
        ])
    func parsesValidDurations(text: String, seconds: Int) throws {
        #expect(try DurationArgument(text).duration == .seconds(seconds))
    }

    @Test("Anything else is rejected", arguments: ["", "5", "m", "5x", "-5m", "1h 30m", "99999999999s", "٣m"])
    func rejectsInvalidDurations(text: String) {
        let error = #expect(throws: ValidationError.self) { try DurationArgument(text) }
        #expect(error?.message.contains("such as 5s") == true)
    }

    @Test(
        "Output uses the largest unit that fits",
        arguments: [("3600s", "1h"), ("90s", "1m30s"), ("48h", "2d"), ("0h", "0s")])
    func formatsDurations(text: String, shown: String) throws {
        #expect(try DurationArgument(text).description == shown)
    }
}

import CorbelAPI
import Testing

@Suite("Durations in Go's notation")
struct GoNotationTests {
    @Test(
        "A duration is formatted without its zero units, and parses back",
        arguments: [
            (0, "0s"), (500, "500ms"), (1000, "1s"), (60_000, "1m"), (483_000, "8m3s"), (3_605_000, "1h5s"),
            (5_400_000, "1h30m"), (604_800_000, "168h"),
        ])
    func roundTrips(milliseconds: Int, text: String) {
        #expect(Duration.milliseconds(milliseconds).goNotation == text)
        #expect(Duration(goNotation: text) == .milliseconds(milliseconds))
    }

    @Test("From one second on, fractions are dropped, and a negative duration has a sign")
    func truncatesFractions() {
        #expect(Duration.milliseconds(1999).goNotation == "1s")
        #expect(Duration.seconds(-90).goNotation == "-1m30s")
    }
}

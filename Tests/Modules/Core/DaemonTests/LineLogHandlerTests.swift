import CorbelAPI
import Effects
import Logging
import Synchronization
import TestSupport
import Testing

@testable import Daemon

@Suite("Log formats")
struct LineLogHandlerTests {
    private final class Output: Sendable {
        let lines = Mutex<[String]>([])
    }

    private let clock = ManualClock()

    private func lines(_ format: LogFormat, _ log: (Logger) -> Void) -> [String] {
        let output = Output()
        var logger = Logger(label: "corbel") { label in
            LineLogHandler(
                label: label, format: format, time: clock, write: { line in output.lines.withLock { $0.append(line) } })
        }
        logger[metadataKey: "host"] = "host-1"
        log(logger)
        return output.lines.withLock { $0 }
    }

    @Test("A JSON line has the time, level, logger and message, and the metadata of the logger and of the call")
    func jsonLineHasAllFields() throws {
        let logged = lines(.json) { $0.notice("update halted", metadata: ["cluster": "site", "hosts": ["a", "b"]]) }
        let expected: JSONValue = [
            "time": .string(clock.now.rfc3339Micro), "level": "notice", "logger": "corbel", "message": "update halted",
            "host": "host-1", "cluster": "site", "hosts": ["a", "b"],
        ]
        #expect(try logged.map { try JSONValue(parsing: $0) } == [expected])
    }

    @Test("Metadata cannot replace a standard field")
    func metadataCannotReplaceStandardFields() throws {
        let logged = lines(.json) { $0.warning("disk is full", metadata: ["level": "Red"]) }
        let json = try JSONValue(parsing: logged.joined())
        #expect(json["level"] == "warning")
        #expect(json["metadata.level"] == "Red")
    }

    @Test("A text line has the metadata in order, and quotes values that are not a single word")
    func textLineSortsAndQuotesMetadata() {
        let error = StatusError(.timeout, "no response")
        let logged = lines(.text) { $0.warning("cannot write", error: error, metadata: ["cluster": ""]) }
        let expected = #"warning corbel: cannot write cluster="" error="no response" host=host-1"#
        #expect(logged == ["\(clock.now.rfc3339) \(expected)\n"])
    }

    @Test("A line break in a message or a value does not start another line", arguments: LogFormat.allCases)
    func escapesLineBreaks(format: LogFormat) {
        let logged = lines(format) { $0.error("a\nb", metadata: ["error": "c\nd"]) }.joined()
        #expect(logged.hasSuffix("\n"))
        #expect(logged.count(where: \.isNewline) == 1)
    }

    @Test("Events below the log level are dropped")
    func dropsEventsBelowLogLevel() { #expect(lines(.text) { $0.debug("details") }.isEmpty) }
}

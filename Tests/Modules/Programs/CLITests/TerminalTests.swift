import ArgumentParser
import CorbelAPI
import EffectsLinux
import Reports
import Testing
import YAML

@testable import CLI

@Suite("Progress and tables")
struct TerminalTests {
    @Test("A pipe gets one line per event, and no status")
    func pipeGetsNoStatusLine() {
        var text = ProgressText(isTTY: false, columns: 80)
        #expect(text.status("working") == "")
        #expect(text.event("one") == "one\n")
        #expect(text.event("one") == "", "a repeated event is not written")
        #expect(text.event("two") == "two\n")
        #expect(text.end() == "")
    }

    @Test("On a terminal, the next status or event replaces the status line")
    func statusLineIsOverwritten() {
        var text = ProgressText(isTTY: true, columns: 10)
        #expect(text.status("working") == "working")
        #expect(text.status("a long status") == "\r\u{1B}[2Ka long s…")
        #expect(text.event("done") == "\r\u{1B}[2Kdone\n")
        #expect(text.end() == "")
    }

    @Test("Columns are as wide as their longest cell, and no line ends with spaces")
    func alignsColumns() {
        let table = TextTable(["Name", "Phase"], [["a", "Running"], ["longer", ""]])
        #expect(table.text == "NAME     PHASE\na        Running\nlonger\n")
        #expect(TextTable(["Name", "Phase"], [["b", "Pending"]]).rows(below: table) == "b        Pending\n")
    }

    @Test("A line break in a cell does not add a row")
    func cellCannotForgeRow() {
        let table = TextTable(["Name", "Phase"], [["a\nb   Running", "Lost"]])
        #expect(table.text == "NAME                 PHASE\na\\u000ab   Running   Lost\n")
    }

    @Test("Control characters are escaped, except for the program's own cursor movements")
    func escapesControlCharacters() {
        let terminal = RecordingTerminal(isTTY: true)
        terminal.writeResult("a\u{1B}]0;b\u{7}\r\nc\td\u{7F}\u{9B}2J \u{202E}ü\u{2069}")
        #expect(terminal.results == "a\\u001b]0;b\\u0007\\u000d\nc\td\\u007f\\u009b2J \\u202eü\\u2069")
        terminal.writeProgress("\u{1B}c\n")
        let progress = ProgressReporter(terminal)
        progress.status("\u{1B}[2Jx")
        progress.event("\u{1B}[3Jy")
        #expect(terminal.progress == "\\u001bc\n\\u001b[2Jx\r\u{1B}[2K\\u001b[3Jy\n")
    }

    @Test("Structured output escapes control characters without loss", arguments: [OutputFormat.json, .yaml])
    func structuredOutputRoundTrips(format: OutputFormat) throws {
        let json: JSONValue = [
            "message": "a\u{1B}[2J\u{7F}\u{9B}\\\u{9B}\r\n\u{202E}b", "\u{9B}": "two\nlines\u{2066}\n",
        ]
        let terminal = RecordingTerminal()
        terminal.writeResult(format.render(json, text: ""))
        #expect(terminal.results == TerminalText.visible(terminal.results))
        let read = try format == .json ? JSONValue(parsing: terminal.results) : JSONValue(yaml: terminal.results)
        #expect(read == json)
    }

    @Test("A server's table shows its wide columns on demand, and nulls as kubectl does")
    func rendersServerTable() {
        let json: JSONValue = [
            "columnDefinitions": [
                ["name": "Name", "priority": 0], ["name": "Hosts", "priority": 0], ["name": "Owner", "priority": 1],
            ],
            "rows": [["cells": ["site", .null, "Site"], "object": ["metadata": ["namespace": "north"]]]],
        ]
        var narrow = TableRows(isWide: false, showsNamespace: true)
        #expect(narrow.table(json).rows == [["north", "site", "<none>"]])
        var wide = TableRows(isWide: true, showsNamespace: false)
        #expect(wide.table(json).header == ["Name", "Hosts", "Owner"])
        #expect(wide.table(["rows": [["cells": ["b", 2, "Hub"]]]]).rows == [["b", "2", "Hub"]])
    }

    /// A command that was interrupted by Ctrl-C.
    private struct Ended: TerminalCommand {
        func run(in context: CommandContext) async throws -> Int32 { throw UserFacingError.interrupted }
    }

    private struct EndedWatch: TerminalCommand {
        var endsByInterrupt: Bool { true }
        func run(in context: CommandContext) async throws -> Int32 { throw UserFacingError.interrupted }
    }

    @Test("Ctrl-C is the normal end of a watch, and interrupts any other command")
    func interruptEndsWatchNormally() async throws {
        #expect(try await Get.asyncParse(["ec", "--watch"]).endsByInterrupt)
        #expect(try await !Get.asyncParse(["ec"]).endsByInterrupt)
        let terminal = RecordingTerminal()
        let context = CommandContext(
            environment: [:], directory: "/", files: LinuxFiles(), time: SystemClock(), random: SystemRandom(),
            terminal: terminal)
        #expect(await context.exitCode(of: EndedWatch()) == 0 && terminal.progress.isEmpty)
        #expect(await context.exitCode(of: Ended()) == 1 && terminal.progress.contains("interrupted"))
    }
}

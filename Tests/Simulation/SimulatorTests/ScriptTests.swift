import Foundation
import TestSupport
import Testing

@testable import Simulator

@Suite("Scripts")
struct ScriptTests {
    private static let directory = URL(filePath: packageDirectory + "/Tests/Simulation/Scripts")

    /// The scripts of several clusters are in this subdirectory.
    private static let mixed = "mixed/"

    private static let files = scripts(in: "") + scripts(in: mixed)

    private static func scripts(in subdirectory: String) -> [String] {
        let path = directory.path + "/" + subdirectory
        let names = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
        return names.filter { $0.hasSuffix(".txt") }.sorted().map { subdirectory + $0 }
    }

    @Test("A generated script survives a round trip through its text", arguments: UInt64(1)...200)
    func generatedScriptRoundTrips(seed: UInt64) throws {
        let drawn = Script(drawnFrom: seed, for: .one)
        let read = try Script(parsing: drawn.text)
        #expect(read.text == drawn.text)
        #expect(read == drawn)
    }

    @Test("Some clusters come up with a system other than the installed one")
    func generatesInitialSystemChange() {
        let request = Script.Event.action(.setVariable("os", "2.0.0"), cluster: nil)
        let scripts = (UInt64(1)...200).map { Script(drawnFrom: $0, for: .one) }.filter(\.startsBare)
        let early = scripts.filter { $0.entries.contains { $0.at == .zero && $0.event == request } }
        #expect(!early.isEmpty && early.count < scripts.count, "\(early.count) of \(scripts.count)")
        #expect(early.contains { !$0.images.isEmpty }, "the first system may fail")
    }

    @Test("Generated faults hit steps that hosts run, and deletions, which take only seconds")
    func aimsFaults() {
        var (met, missed) = (0, 0)
        for script in (UInt64(1)...2000).map({ Script(drawnFrom: $0, for: .one) }) {
            let request = Script.Event.action(.setVariable("kubernetes", "1.34.1"), cluster: nil)
            let upgrades = script.entries.contains { $0.event == request }
            let end = script.entries.first { $0.event == .action(.delete, cluster: nil) }?.at
            for entry in script.entries {
                guard case .fault(let fault) = entry.event else { continue }
                if case .failingStep(.undo, _, _) = fault { #expect(upgrades, "seed \(script.seed)") }
                guard let end, fault.isImmediate else { continue }
                if entry.at >= end, entry.at - end <= .seconds(60) { met += 1 } else { missed += 1 }
            }
        }
        #expect(met * 8 > missed, "\(met) faults meet a deletion, and \(missed) do not")
    }

    @Test(
        "An invalid line is rejected with its number",
        arguments: [
            "at 5 approve", "at 5s", "at 5s power-cut e", "image 2.0.0 lazy", "start anew", "seed x", "nonsense",
            "at 5s lost", "at 5s lost e for 5s",
            "at 5s run till", "at 5s run till by 101", "at 5s cordon", "at 5s missing-image two",
            "at 5s failing upgrade on b", "at 5s failing lunch on b by 2", "at 5s failing upgrade on b by 0",
            "at 5s failing upgrade b for 5s", "at 5s failing upgrade on b for 5",
            "at 5s add f", "at 5s add to workers", "at 5s remove", "at 5s replace d", "at 5s standby f",
            "at 5s standby f to masters", "at 5s scale workers",
            "at 5s scale workers to many", "at 5s delete edge",
            "at 5s window after 5s", "at 5s window after 5s for 5s",
        ])
    func rejectsInvalidLine(line: String) {
        #expect(throws: ScriptError(line: 2, text: line)) { try Script(parsing: "seed 1\n\(line)\n") }
    }

    @Test("An error names the line and the allowed forms")
    func errorListsSyntax() {
        let text = ScriptError(line: 7, text: "at 5s remove").description
        #expect(text.hasPrefix("line 7: \"at 5s remove\" is not a line of a script"))
        #expect(text.contains("remove HOST") && text.contains("scale POOL to N"))
    }

    @Test("Changes to pools survive a round trip through their text")
    func poolChangesRoundTrip() throws {
        let lines = [
            "at 5s add f g to masters", "at 6s remove d e", "at 7s replace d by f in shop", "at 8s scale workers to 1",
            "at 9s delete", "at 10s create in shop", "at 11s window after 600s for 3600s",
            "at 12s standby f g for masters in shop", "at 13s max-unavailable workers to 2",
        ]
        let script = try Script(parsing: lines.joined(separator: "\n"))
        #expect(script.text.split(separator: "\n").suffix(lines.count).map(String.init) == lines)
    }

    @Test("Each script violates no invariant and ends with its recorded outcome", arguments: files)
    func scriptHasRecordedOutcome(file: String) throws {
        let text = try String(contentsOf: Self.directory.appending(path: file), encoding: .utf8)
        let parts = text.split(separator: "---\n", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let world = file.hasPrefix(Self.mixed) ? SimulationConfiguration.mixed : .one
        let result = Simulation(try Script(parsing: parts[0]), configuration: world).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        #expect(
            result.outcome.joined(separator: "\n") + "\n" == parts.last, "\(result.outcome.joined(separator: "\n"))")
    }

    @Test("The scripts are found")
    func findsScripts() {
        #expect(Self.files.count >= 4)
        #expect(Self.files.contains { $0.hasPrefix(Self.mixed) })
    }
}

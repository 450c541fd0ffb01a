import Foundation
import TestSupport
import Testing

@testable import Simulator

@Suite("Scripts")
struct ScriptTests {
    private static let directory = URL(filePath: packageDirectory + "/Tests/Modules/Simulation/Scripts")

    /// The scripts of other worlds than `one` are in subdirectories with their names.
    private static let files =
        scripts(in: "")
        + SimulationWorld.allCases.filter { $0.configuration != nil }.flatMap { scripts(in: "\($0.rawValue)/") }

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
        #expect(early.contains { !$0.images.isEmpty }, "the first OS image may fail")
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
            "when", "when b reboots", "when b reboots:", "when *: lost a", "-5s after b reboots: lost a", "expect",
            "until 5",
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

    @Test("Events wait for their situations, and survive a round trip through their text")
    func eventsWaitForSituations() throws {
        let text = """
            seed 1
            start running
            at 10s power-cut d for 1000s
            when d gets power: agent-killed e
            500s after d loses*, then e's agent is killed: link-cut for 5s
            until 20s
            expect site: Machine edge-d is Unknown, then the link is cut
            never e loses power

            """
        let script = try Script(parsing: text)
        #expect(script.text == text)
        let result = Simulation(script, keepsTrace: true).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        #expect(result.trace.contains("00:25:10.000  the link is cut for 5s"))
        #expect(result.trace.contains("00:30:10.000  all faults end"))
    }

    @Test(
        "A run that does not go as its script says fails",
        arguments: [
            "when e loses power: lost d", "expect d gets power, then d loses power", "expect loses power",
            "never d * power",
        ])
    func failsWithoutSituation(line: String) throws {
        let result = Simulation(try Script(parsing: "at 10s power-cut d for 5s\n\(line)")).run()
        #expect(result.violations.map(\.invariant) == [ScriptProgress.invariant])
    }

    private func read(_ file: String) throws -> (script: Script, world: SimulationConfiguration, outcome: [String]?) {
        let text = try String(contentsOf: Self.directory.appending(path: file), encoding: .utf8)
        let parts = text.split(separator: "---\n", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let world = SimulationWorld(rawValue: String(file.prefix { $0 != "/" }))?.configuration ?? .one
        return (try Script(parsing: parts[0]), world, parts.last?.split(separator: "\n").map(String.init))
    }

    @Test("Each script ends with its recorded outcome", arguments: files)
    func scriptHasRecordedOutcome(file: String) throws {
        let (script, world, outcome) = try read(file)
        let result = Simulation(script, configuration: world).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        #expect(result.outcome == outcome, "\(result.outcome.joined(separator: "\n"))")
    }

    /// This tests the scripts rather than Corbel, so `make script-test` runs it, and not `make test`.
    @Test("Each script fails without its faults", arguments: files)
    func scriptNeedsItsFaults(file: String) throws {
        let (original, world, _) = try read(file)
        guard original.entries.contains(where: \.isFault) else { return }
        var script = original
        script.entries.removeAll(where: \.isFault)
        #expect(
            Simulation(script, configuration: world).run().violations.contains {
                $0.invariant == ScriptProgress.invariant
            }, "the script has to `expect` what its faults bring about")
    }

    @Test("The scripts are found")
    func findsScripts() {
        #expect(Self.files.count >= 4)
        #expect(Self.files.contains { $0.hasPrefix("mixed/") })
    }
}

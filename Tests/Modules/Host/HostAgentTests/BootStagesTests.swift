import CloudConfig
import CorbelAPI
import Effects
import EffectsLinux
import HostStateMachine
import TestSupport
import Testing

@testable import CloudConfigRunner

/// Runs the agent's side together with the script that reads its files at boot.
@Suite("The stages of a boot")
struct BootStagesTests {
    private static let good = StageDocuments(profile: ["fs": [["commands": ["good"]]]])
    private static let new = StageDocuments(profile: ["rootfs": [["commands": ["new"]]]])

    private let files = LinuxFiles()

    /// Selects the stages of a new boot, which then write the name of their first stage to /etc.
    private func boot(_ stages: BootStages) async throws {
        let (data, script) = (stages.dataDirectory, packageDirectory + "/Sources/Host/ImageBuilder/Assets/stages")
        try await files.remove(stages.records)
        try await files.makeDirectory(data + "/changes/etc", mode: 0o755)
        let command = Command(
            "/bin/sh", [script, "select", data, "A", data + "/changes"],
            environment: ["CORBEL_STAGE_RECORDS": stages.records])
        let result = try await SubprocessRunner().run(command)
        #expect(result.isSuccess && result.errorOutput.isEmpty, "\(result.failureReason)")
        let first = try #require(try await stages.pendingStage())
        try await files.writeDurably("\(data)/changes/etc/\(first.rawValue)", [], mode: 0o644)
    }

    enum Outcome: CaseIterable { case confirmed, rolledBack, neverConfirmed }

    @Test("New stages stay only if the agent confirms them; otherwise /etc returns too", arguments: Outcome.allCases)
    func trial(outcome: Outcome) async throws {
        try await ScratchDirectory.with { directory in
            let stages = BootStages(files: files, dataDirectory: directory, records: directory + "/run")
            try await stages.replace(with: Self.good, own: [], in: .a)
            try await boot(stages)
            try await stages.propose(Self.new, own: [], for: .a)
            try await stages.confirm(.a)
            #expect(try await stages.isOnTrial(.a), "no boot has run them yet")
            for _ in 1...3 {
                try await boot(stages)
                #expect(try await stages.documents() == Self.new)
            }
            if outcome == .confirmed { try await stages.confirm(.a) }
            if outcome == .rolledBack { try await stages.propose(Self.good, own: [], for: .a) }
            for _ in 1...2 {
                try await boot(stages)
                try await stages.confirm(.a)
                #expect(try await stages.documents() == (outcome == .confirmed ? Self.new : Self.good))
                #expect(try await (stages.failure() != nil) == (outcome == .neverConfirmed))
                let etc = try await files.list(directory + "/changes/etc").map(\.name)
                #expect(etc == (outcome == .confirmed ? ["fs", "rootfs"] : ["fs"]))
            }
        }
    }
}

import CloudConfig
import CorbelAPI
public import Effects
import HostStorage

/// The changes to `/etc` in the booted slot, as the script `persistent-paths` tracks them. The installer and a host in
/// agent mode have no slot.
public struct SlotChanges: Sendable {
    private static let script = "/usr/lib/corbel/persistent-paths"
    private static let label = "/run/corbel/slot-changes/label"
    private static let trial = "/run/corbel/slot-changes/on-trial"

    let files: any FileStore
    let commands: any CommandRunner

    public init(files: any FileStore, commands: any CommandRunner) {
        self.files = files
        self.commands = commands
    }

    /// Returns the changed files that an OS upgrade would discard, sorted; `nil` on a host without slots.
    public func discardedFiles() async throws -> [String]? {
        guard try await files.exists(Self.label) else { return nil }
        let output = try await commands.output(of: Self.script, ["discarded"])
        return String(repairing: output).split(separator: "\n").map(String.init)
    }

    /// Records that the slot is committed, so that the other slot gets its units when that boots.
    func endTrial() async throws { if try await files.exists(Self.trial) { try await files.remove(Self.trial) } }

    /// Records the files that appear while `body` runs as those of a stage.
    func attributing(to stage: StageName, _ body: () async throws -> Void) async throws {
        guard try await files.exists(Self.label) else { return try await body() }
        await mark("begin-stage", stage.rawValue)
        do {
            try await body()
        } catch {
            await mark("end-stage")
            throw error
        }
        await mark("end-stage")
    }

    /// A failure does not stop the stage, which may be the one that frees a full disk.
    private func mark(_ arguments: String...) async { _ = try? await commands.run(Command(Self.script, arguments)) }
}

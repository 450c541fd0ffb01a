import Effects
import Planning

extension CommandContext {
    /// Reads the saved plan, if a file is named.
    func savedPlan(_ path: String?) async throws -> SavedPlan? {
        guard let path else { return nil }
        return try SavedPlan(parsing: try await files.read(absolute(path), limit: 64 << 20), file: path)
    }

    /// Saves a plan so that only its owner can read it, since it may contain Secrets.
    func save(_ plan: SavedPlan, at path: String) async throws {
        try await files.writeDurably(absolute(path), Array(plan.text.utf8), mode: 0o600)
        guard !plan.secretNames.isEmpty else { return }
        let names = plan.secretNames.joined(separator: ", ")
        progress.event("warning: \(path) contains these Secrets unencrypted, so do not share or commit it: \(names)")
    }
}

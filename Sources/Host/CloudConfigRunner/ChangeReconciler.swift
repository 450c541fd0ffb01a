import CloudConfig
import Effects
import HostStateMachine
import Logging

/// Undoes the actions that no document has any more: their paths get the originals back, and the remaining actions on
/// those paths run again.
struct ChangeReconciler: Sendable {
    let files: any FileStore
    let commands: any CommandRunner
    let logger: Logger
    /// The file that has the last failure, until a later run succeeds.
    let failurePath: String

    private var runner: StageRunner { StageRunner(files: files, commands: commands, logger: logger) }

    /// A failure is only recorded, since the stage that follows may be the one that frees a full disk.
    ///
    /// - Parameters:
    ///   - occasions: Those for which `sources` has all actions.
    ///   - isIncluded: Selects the paths; `nil` for all.
    func reconcile(
        _ occasions: [ChangeOwner.Occasion], with sources: [StageSource], only isIncluded: ((String) -> Bool)? = nil
    ) async throws {
        // Only a run for all paths tries everything again.
        if isIncluded == nil { try? await files.remove(failurePath) }
        try await attempt {
            if occasions.contains(.setup) { try await removeMarker(unlessIn: sources) }
            guard try await hasRecords() else { return }
            let owners = try sources.flatMap(ChangeOwner.all(in:))
            let wanted = Dictionary(owners.map { ($0.id, $0) }) { $1 }
            // Nobody removes a host's own user data: without it, the file is damaged.
            let origins: [StageSource.Origin] = [.profile, .cluster] + sources.map(\.origin)
            let prefixes = occasions.flatMap { occasion in origins.map { "\(occasion.rawValue)-\($0.rawValue)-" } }
            let lines = try await runner.output(of: Originals.inventory).split(separator: "\n")
            for words in lines.map({ $0.split(separator: " ").map(String.init) }) {
                guard let record = words.first, record != "undone" else { continue }
                let ids = Array(words.dropFirst())
                let removed = ids.filter { id in wanted[id] == nil && prefixes.contains { id.hasPrefix($0) } }
                if removed.isEmpty { continue }
                if let isIncluded {
                    let path = try await runner.output(of: Originals.path(of: record))
                    if !isIncluded(path) { continue }
                }
                let kept = ids.filter { !removed.contains($0) }
                try await attempt {
                    logger.info("undoing a removed step", metadata: ["record": "\(record)"])
                    if try await runner.output(of: Originals.restore(record, removed: removed)) == "restored" {
                        try await runAgain(kept.compactMap { wanted[$0] })
                    }
                    try await runner.output(of: Originals.release(record, kept: kept))
                }
            }
            try await runAgain(owners.filter { lines.contains(Substring("undone \($0.id)")) })
        }
    }

    private func runAgain(_ owners: [ChangeOwner]) async throws {
        for owner in owners { try await attempt { try await runner.run(owner) } }
    }

    /// Lets cloud-init's keys run again if they return to the cluster's user data.
    private func removeMarker(unlessIn sources: [StageSource]) async throws {
        let marker = HostStages.marker(of: .cluster, in: .boot)
        guard try await files.exists(marker) else { return }
        let plans = try sources.filter { $0.origin == .cluster }.map { try $0.userData().perInstance }
        if plans.allSatisfy({ $0.steps(for: .boot).isEmpty }) { try await files.remove(marker) }
    }

    private func hasRecords() async throws -> Bool {
        for store in Originals.stores where try await files.exists(store) { return true }
        return false
    }

    private func attempt(_ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch {
            try Task.checkCancellation()
            logger.warning("cannot undo a removed step", metadata: ["error": "\(error)"])
            try? await files.writeDurably(failurePath, Array("\(error)".utf8.prefix(1000)), mode: 0o600)
        }
    }
}

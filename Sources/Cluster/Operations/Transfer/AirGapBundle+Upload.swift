public import Bundles
public import CorbelAPI
public import Planning
import Reports

extension AirGapBundle {
    /// Checks that a project would accept the bundle's objects, verifies the bundle, and uploads its content.
    ///
    /// - Parameters:
    ///   - file: The bundle's name in messages.
    ///   - applier: Selects the project, and whether to take over fields that other managers own.
    ///   - replacesPacks: Whether to replace versions of packs that exist with other content.
    ///   - submit: Has the hub verify ``signedPart``.
    /// - Returns: The Packs and profiles, which the caller applies next.
    public func upload(
        file: String, to mirror: ImageMirror, applier: ObjectApplier, replacesPacks: Bool,
        submit: (JSONValue) async throws -> Void
    ) async throws -> [Manifest] {
        try await submit(signedPart)
        for pack in contents.packs {
            try await applier.client.checkReplacement(by: pack, in: applier.namespace, isForced: replacesPacks)
        }
        let prepared = try applier.prepare(manifests(file: file))
        try await push(to: mirror) {
            var report = ApplyReport()
            try await applier.dryRunning.apply(prepared, of: nil, into: &report) { _ in }
            if let first = report.failed.first { throw first.failure }
        }
        return prepared
    }
}

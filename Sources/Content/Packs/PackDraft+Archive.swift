public import Effects
import Helm

extension PackDraft {
    /// Reads a gzip-compressed tar archive: a packaged chart, or the directory of a Palette pack.
    ///
    /// - Throws: `invalid` if it is neither.
    public init(archive bytes: [UInt8], commands: any CommandRunner) async throws {
        let archive = try await TarArchive(compressed: bytes, commands: commands)
        if let pack = PalettePack(archive: archive, commands: commands) {
            self = try await pack.draft()
        } else {
            self = PackDraft(chart: try Chart(archive, bytes: bytes))
        }
    }
}

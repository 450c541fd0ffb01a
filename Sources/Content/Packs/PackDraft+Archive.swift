import CorbelAPI
import EffectsLinux
import Helm
import OCI
public import Workers

extension PackDraft {
    /// The jobs that this module needs of its workers.
    public static let jobs = [unpacking, PackCatalog.indexing, ChartDocuments.reading]

    private static let unpacking = WorkerJob("unpacking the archive") { input in
        let commands = SubprocessRunner(createsProcessGroups: false)
        let archive = try await TarArchive(compressed: input.blob, commands: commands)
        let palette = input.json["isChart"] == true ? nil : PalettePack(archive: archive, commands: commands)
        let draft =
            if let palette {
                try await palette.draft()
            } else {
                PackDraft(chart: try await Chart(archive, bytes: input.blob, commands: commands))
            }
        let types = JSONValue(draft.blobs.map(\.descriptor.mediaType.description))
        return WorkerMessage(
            ["pack": draft.pack.json, "warnings": JSONValue(draft.warnings), "types": types],
            blobs: draft.blobs.map(\.bytes))
    }

    /// Reads a gzip-compressed tar archive: a packaged chart, or the directory of a Palette pack.
    ///
    /// - Parameter isChart: Whether to accept only a chart.
    /// - Throws: `invalid` if it is neither.
    public init(archive bytes: [UInt8], isChart: Bool = false, workers: Workers) async throws {
        let output = try await workers.run(Self.unpacking, WorkerMessage(["isChart": .bool(isChart)], blobs: [bytes]))
        self.init(name: "", version: "")
        pack = Pack(json: output.json["pack"] ?? [:])
        warnings = output.json["warnings"]?.stringList ?? []
        for (blob, type) in zip(output.blobs, output.json["types"]?.stringList ?? []) {
            addBlob(blob, as: MediaType(type))
        }
    }
}
